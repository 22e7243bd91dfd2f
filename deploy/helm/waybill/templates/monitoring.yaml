{{- with .Values.monitoring }}
{{- if .serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "waybill.name" $ }}
  labels: {{ toJson .labels }}
spec:
  # The alerts expect the jobs "api" and "worker".
  jobLabel: app.kubernetes.io/component
  selector:
    matchLabels: {{- include "waybill.labels" (list $ "") | nindent 6 }}
  endpoints: [{port: admin, interval: 15s}]
{{- end }}
{{- if .rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "waybill.name" $ }}
  labels: {{ toJson .labels }}
spec:
  {{- $.Files.Get "files/alerts.yml" | replace "docs/operators/runbook.md" .runbookURL | replace "up{" (printf "up{namespace=%q, " $.Release.Namespace) | nindent 2 }}
{{- end }}
{{- end }}
