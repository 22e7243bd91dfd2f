{{- with .Values.worker.autoscaling }}
{{- if .enabled }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {{- include "waybill.metadata" (list $ "worker") | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ include "waybill.name" $ }}-worker}
  minReplicas: {{ max 1 $.Values.worker.replicas }}
  maxReplicas: {{ .maxReplicas }}
  metrics:
    - type: External
      external:
        metric: {name: {{ quote .metric }}}
        target: {type: AverageValue, averageValue: {{ int .backlogPerReplica | quote }}}
{{- end }}
{{- end }}
