{{/* Short enough for the CronJob's name, which is limited to 52 characters. */}}
{{- define "waybill.name" -}}
{{ .Release.Name | trunc 42 | trimSuffix "-" }}
{{- end }}

{{/* The remaining templates take (list $ COMPONENT). */}}
{{- define "waybill.labels" -}}
app.kubernetes.io/name: waybill
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
{{- with last . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{- define "waybill.metadata" -}}
name: {{ include "waybill.name" (first .) }}-{{ last . }}
labels: {{- include "waybill.labels" . | nindent 2 }}
{{- end }}

{{/* A worker may need its longest lease, or a webhook's 15 seconds, to finish, and then stores the results. */}}
{{- define "waybill.gracePeriod" -}}
{{- $values := (first .).Values }}
{{- $seconds := 15 }}
{{- range append ((fromYaml $values.carriers).carriers | default list) $values.worker }}
{{- /* An account that leaves its class or URL to its kind has the kind's lease, which is at most 160s. */}}
{{- $usesDefaults := and (hasKey . "kind") (ne (toString .kind) "sim") (not (and .class .base_url)) }}
{{- $lease := .lease | default (ternary "160s" "0s" $usesDefaults) }}
{{- /* Helm's durations have no days. */}}
{{- range regexFindAll "[0-9.]+d" $lease -1 }}
{{- $lease = printf "%s%fh" $lease (mulf (trimSuffix "d" .) 24) }}
{{- end }}
{{- $end := toDate "2006-01-02Z07" "1970-01-01Z" | mustDateModify (regexReplaceAll "[0-9.]+d" $lease "") }}
{{- $seconds = max $seconds (unixEpoch $end) }}
{{- end }}
{{- add $seconds 15 }}
{{- end }}

{{/* A pod spec that ends inside its container, so that the caller can add to the container. */}}
{{- define "waybill.pod" -}}
{{- $values := (first .).Values }}
{{- $component := last . }}
{{- $own := get $values $component }}
{{- $secrets := get (dict "api" $values.secrets "worker" $values.secrets "reconcile" $values.reconcile.secrets "migrate" (pick $values.secrets "files")) $component }}
{{- $volumes := dict "/tmp" (dict "emptyDir" dict) }}
{{- $env := mergeOverwrite dict $values.env $own.env }}
{{- if ne $component "migrate" }}
{{- $_ := set $volumes "/etc/waybill" (dict "configMap" (dict "name" (print (include "waybill.name" (first .)) "-config"))) }}
{{- $_ = set $env "WAYBILL_CARRIERS" "/etc/waybill/carriers.yaml" }}
{{- end }}
{{- with $secrets.files }}
{{- $_ := set $volumes "/etc/waybill-secrets" (dict "secret" (dict "secretName" .)) }}
{{- end }}
{{- with $own.tlsSecret }}
{{- $_ := set $volumes "/etc/waybill-tls" (dict "secret" (dict "secretName" .)) }}
{{- $_ = merge $env (dict "WAYBILL_TLS_CERT_FILE" "/etc/waybill-tls/tls.crt" "WAYBILL_TLS_KEY_FILE" "/etc/waybill-tls/tls.key") }}
{{- end }}
{{- if hasKey $own "volumeClaim" }}
{{- $_ := set $volumes "/var/lib/waybill" (empty $own.volumeClaim | ternary (dict "emptyDir" dict) (dict "persistentVolumeClaim" (dict "claimName" $own.volumeClaim))) }}
{{- end -}}
automountServiceAccountToken: false
enableServiceLinks: false
serviceAccountName: {{ quote $values.serviceAccountName }}
imagePullSecrets: {{ toJson $values.image.pullSecrets }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
volumes:
  {{- range $path, $source := $volumes }}
  - {{ merge (dict "name" (trimPrefix "/" $path | replace "/" "-")) $source | toJson }}
  {{- end }}
containers:
  - name: {{ $component }}
    image: {{ print $values.image.repository ":" ($own.tag | default $values.image.tag) | quote }}
    resources: {{ toJson $own.resources }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
      {{- range $path, $_ := $volumes }}
      - {name: {{ trimPrefix "/" $path | replace "/" "-" }}, mountPath: {{ $path }}}
      {{- end }}
    {{- with $secrets.env }}
    envFrom: [{secretRef: {name: {{ quote . }}}}]
    {{- end }}
    env:
      - name: DATABASE_URL
        valueFrom:
          secretKeyRef:
            name: {{ $own.databaseSecret | default $values.database.secret | quote }}
            key: {{ quote $values.database.key }}
      {{- range $name, $value := $env }}
      - {name: {{ quote $name }}, value: {{ quote $value }}}
      {{- end }}
{{- end }}
