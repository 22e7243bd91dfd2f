{{- $c := list $ "migrate" -}}
apiVersion: batch/v1
kind: Job
metadata: {{- include "waybill.metadata" $c | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  template:
    metadata:
      labels: {{- include "waybill.labels" $c | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "waybill.pod" $c | nindent 6 }}
          command: [waybill, migrate]
