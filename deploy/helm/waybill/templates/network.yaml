{{- with .Values.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{- include "waybill.metadata" (list $ "api") | nindent 2 }}
  annotations: {{ toJson .annotations }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls: [{hosts: [{{ quote .host }}], secretName: {{ quote .tlsSecret }}}]
  {{- end }}
  rules:
    - host: {{ required "ingress.host is required" .host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ include "waybill.name" $ }}-api, port: {name: api}}
{{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "waybill.metadata" (list $ "ingress") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "waybill.labels" (list $ "") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8080}{{ if .Values.api.grpc }}, {port: 8081}{{ end }}]
      from: {{ toJson .Values.networkPolicy.callers }}
    - ports: [{port: 9080}, {port: 9081}]
      from: {{ toJson .Values.networkPolicy.monitoring }}
{{- end }}
