{{- if .Values.networkPolicy.enabled }}
{{- $labels := include "sched.labels" (list . "node") -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "sched.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7071}, {port: 7072}]
      from:
        - podSelector:
            matchLabels: {{- $labels | nindent 14 }}
    - ports: [{port: 7070}]
      from:
        - podSelector:
            matchLabels: {{- omit (fromYaml $labels) "app.kubernetes.io/component" | toYaml | nindent 14 }}
        {{- with .Values.networkPolicy.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- /* A rule without peers would allow everyone. */}}
    {{- with .Values.networkPolicy.metrics }}
    - ports: [{port: 7070}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
