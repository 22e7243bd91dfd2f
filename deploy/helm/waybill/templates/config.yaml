apiVersion: v1
kind: ConfigMap
metadata: {{- include "waybill.metadata" (list $ "config") | nindent 2 }}
data:
  carriers.yaml: {{ required "carriers is required: --set-file carriers=carriers.yaml" .Values.carriers | quote }}
  reconcile.yaml: {{ quote .Values.reconcile.config }}
  {{- range $name, $text := .Values.reconcile.files }}
  {{ quote $name }}: {{ quote $text }}
  {{- end }}
