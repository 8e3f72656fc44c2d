{{- range $key, $worker := .Values.workers }}
{{- $name := printf "%s-%s" (include "sched.name" $) $key }}
{{- $labels := include "sched.labels" (list $ (print "worker-" $key)) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if not .keda }}
  replicas: {{ dig "replicas" 1 $worker }}
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (fromYaml $labels) (.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- /* A worker's own placement replaces that of the nodes, even if it is empty. */}}
      {{- $values := deepCopy $.Values }}
      {{- range $field, $value := pick $worker "nodeSelector" "tolerations" }}
      {{- $_ := set $values $field $value }}
      {{- end }}
      {{- include "sched.pod" $values | nindent 6 }}
      {{- with .affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ not (empty .jobNamespaces) }}
      terminationGracePeriodSeconds: {{ .terminationGracePeriodSeconds | default 30 | int }}
      containers:
        - name: worker
          image: {{ .image | default (include "sched.image" $) | quote }}
          {{- with .command }}
          command: {{ toJson . }}
          {{- end }}
          {{- include "sched.container" $ | nindent 10 }}
          env:
            {{- include "sched.clientEnv" $ | nindent 12 }}
            {{- with .env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: secrets, mountPath: /etc/sched, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- with .volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "sched.clientVolume" (list $ .tokenSecret) | nindent 8 }}
        - {name: tmp, emptyDir: {}}
        {{- with .volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
  {{- with dig "serviceAccount" "annotations" dict $worker }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- range .jobNamespaces }}
{{- /* The name includes the release's namespace, because two releases can use the same namespace for Jobs. */}}
{{- $role := printf "%s.%s" $name $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $role }}
  namespace: {{ quote . }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  namespace: {{ quote . }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | quote }}}
{{- end }}
{{- with .keda }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  scaleTargetRef: {name: {{ $name }}}
  minReplicaCount: {{ int .minReplicas }}
  maxReplicaCount: {{ int .maxReplicas }}
  triggers:
    - type: prometheus
      metadata:
        serverAddress: {{ quote .prometheus }}
        threshold: {{ int .jobsPerReplica | quote }}
        # Only the leader reports queues. The range bridges a leader change.
        query: >-
          sum(max by (state) (max_over_time(sched_jobs{namespace={{ quote $.Release.Namespace }},
          pod=~"{{ include "sched.name" $ }}-[0-9]", sched_namespace={{ quote .namespace }}, queue={{ quote .queue }},
          state=~"ready|leased"}[1m])))
{{- end }}
{{- end }}
