{{- range $component := list "api" "worker" }}
{{- $c := list $ $component }}
{{- $own := get $.Values $component }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "waybill.metadata" $c | nindent 2 }}
spec:
  {{- if not ($own.autoscaling).enabled }}
  replicas: {{ $own.replicas }}
  {{- end }}
  strategy:
    rollingUpdate: {maxUnavailable: 0}
  selector:
    matchLabels: {{- include "waybill.labels" $c | nindent 6 }}
  template:
    metadata:
      labels: {{- include "waybill.labels" $c | nindent 8 }}
      annotations:
        checksum/carriers: {{ sha256sum $.Values.carriers | quote }}
    spec:
      terminationGracePeriodSeconds: {{ eq $component "api" | ternary "45" (include "waybill.gracePeriod" $c) }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "waybill.labels" $c | nindent 14 }}
      {{- include "waybill.pod" $c | nindent 6 }}
          {{- if eq $component "api" }}
          command: [waybill, api, serve, "--api-addr=:8080", "--admin-addr=:9080"{{ if $own.grpc }}, "--grpc-addr=:8081"{{ end }}]
          ports: [{name: api, containerPort: 8080}, {name: admin, containerPort: 9080}{{ if $own.grpc }}, {name: grpc, containerPort: 8081}{{ end }}]
          # Lets load balancers remove the pod before it stops listening.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          {{- else }}
          command: [waybill, worker, "--admin-addr=:9081", "--lease={{ $own.lease }}"]
          ports: [{name: admin, containerPort: 9081}]
          {{- end }}
          livenessProbe:
            httpGet: {path: /healthz, port: admin}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 3
---
apiVersion: v1
kind: Service
metadata: {{- include "waybill.metadata" $c | nindent 2 }}
spec:
  selector: {{- include "waybill.labels" $c | nindent 4 }}
  ports:
    - {name: admin, port: 9080, targetPort: admin}
    {{- if eq $component "api" }}
    - {name: api, port: 8080, targetPort: api, appProtocol: {{ empty $own.tlsSecret | ternary "http" "https" }}}
    {{- end }}
{{- if $own.grpc }}
---
# Headless, so that a client connects to every pod and balances its calls.
apiVersion: v1
kind: Service
metadata: {{- include "waybill.metadata" (list $ "api-grpc") | nindent 2 }}
spec:
  clusterIP: None
  selector: {{- include "waybill.labels" $c | nindent 4 }}
  ports:
    - {name: grpc, port: 8081, targetPort: grpc, appProtocol: {{ empty $own.tlsSecret | ternary "kubernetes.io/h2c" "https" }}}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "waybill.metadata" $c | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "waybill.labels" $c | nindent 6 }}
{{- end }}
