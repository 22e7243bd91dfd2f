{{- if .Values.reconcile.config }}
{{- $c := list $ "reconcile" }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "waybill.metadata" $c | nindent 2 }}
spec:
  schedule: {{ quote .Values.reconcile.schedule }}
  timeZone: {{ quote .Values.reconcile.timeZone }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # Findings (1), a wrong configuration (2) and unreadable input (3) need a person, not a retry.
      podFailurePolicy:
        rules: [{action: FailJob, onExitCodes: {operator: In, values: [1, 2, 3]}}]
      template:
        metadata:
          labels: {{- include "waybill.labels" $c | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- include "waybill.pod" $c | nindent 10 }}
              command: [waybill, reconcile, nightly, --config=/etc/waybill/reconcile.yaml]
{{- end }}
