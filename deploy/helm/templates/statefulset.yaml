{{- /* No node may start during a restore, because the Job needs the first node's volume. */}}
{{- if not .Values.restore.file }}
{{- $name := include "sched.name" . }}
{{- $labels := include "sched.labels" (list . "node") }}
{{- $single := eq (int .Values.replicas) 1 }}

{{- /*
Scaling down to one pod would take the quorum away. A single node therefore has another podManagementPolicy, which is
immutable, so the API server rejects that change from any tool. Where 'lookup' works, Helm fails earlier and explains.
*/}}
{{- $policy := $single | ternary "OrderedReady" "Parallel" }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if ne .spec.podManagementPolicy $policy }}
{{- fail (printf "Cannot change replicas from %v to %v in one step. See docs/operate/kubernetes.md#run-a-single-node." .spec.replicas $.Values.replicas) }}
{{- end }}
{{- end }}

{{- /* A pod that is ready is a member. A removed node is not ready. */}}
{{- range untilStep (int .Values.replicas) 5 1 }}
{{- $pod := printf "%s-%d" $name . }}
{{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list }}
{{- if and (eq .type "Ready") (eq .status "True") }}
{{- fail (printf "Cannot scale down: %s is ready, so it is still a member. Run 'schedctl cluster remove %s', and try again when the pod is not ready." $pod $pod) }}
{{- end }}
{{- end }}
{{- end }}

{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) }}
{{- $hosts = concat $hosts (list (include "sched.host" .)) .Values.service.extraNames }}
{{- $fixed := dict
  "data-dir" "/data"
  "api" "0.0.0.0:7070"
  "raft" "0.0.0.0:7071"
  "peer" "0.0.0.0:7072"
  "http" "0.0.0.0:7073"
  "advertise-address" (printf "$(SCHED_NAME).%s:7070" (include "sched.domain" .))
  "secret-file" "/etc/sched/secret"
  "auto-replace" .Values.autoReplace
  "reset-when-removed" true }}
{{- if .Values.secrets.bootstrapToken }}
{{- $_ := set $fixed "bootstrap-token-file" "/etc/sched/token" }}
{{- end }}
{{- if not (hasKey .Values.settings "tls-cert") }}
{{- $_ := set $fixed "tls-san" (join "," $hosts) }}
{{- end }}
{{- if $single }}
{{- $_ := set $fixed "member" (include "sched.members" .) }}
{{- end }}
{{- range concat (keys $fixed) (list "name" "member" "bootstrap" "join") }}
{{- if hasKey $.Values.settings . }}
{{- fail (printf "The chart controls the setting '%s'. Remove it from 'settings', and see values.yaml." .) }}
{{- end }}
{{- end }}
{{- range .Values.env }}
{{- if hasPrefix "SCHED_" .name }}
{{- fail (printf "The variable '%s' would bypass the validation of settings. Move it from 'env' to 'settings'." .name) }}
{{- end }}
{{- end }}
{{- $settings := mergeOverwrite (dict "cluster-name" $name) (omit .Values.settings "log-level") $fixed -}}

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.maintenance.enabled | ternary 0 .Values.replicas }}
  # No node is ready until a quorum runs, so several nodes must start together. Updates still replace one at a time.
  podManagementPolicy: {{ $policy }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (fromYaml $labels) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "sched.pod" .Values | nindent 6 }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90 # A leader hands over before it exits.
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.machines "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      containers:
        - name: schedd
          image: {{ include "sched.image" . }}
          command: [/usr/bin/schedd, --config, /etc/sched/schedd.json]
          {{- include "sched.container" . | nindent 10 }}
          {{- if not $single }}
          envFrom:
            - configMapRef: {name: {{ $name }}-members}
          {{- end }}
          env:
            - {name: SCHED_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- range $key, $value := $settings }}
            - name: SCHED_{{ $key | upper | replace "-" "_" }}
              {{- /* toJson keeps a large number from becoming 1e+06. */}}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: api, containerPort: 7070}
            - {name: raft, containerPort: 7071}
            - {name: peer, containerPort: 7072}
            - {name: http, containerPort: 7073}
          startupProbe: {httpGet: {path: /health/live, port: http}, periodSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /health/live, port: http}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/ready, port: http}, periodSeconds: 2, timeoutSeconds: 2}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secrets, mountPath: /etc/sched, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - configMap: {name: {{ $name }}-config}
              - secret: {name: {{ quote .Values.secrets.cluster }}, items: [{key: secret, path: secret}]}
              {{- with .Values.secrets.bootstrapToken }}
              - secret: {name: {{ quote . }}, items: [{key: token, path: token}]}
              {{- end }}
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "sched.claimSpec" . | nindent 8 }}
{{- end }}
