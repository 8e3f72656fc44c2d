# Generated from deploy/helm with its default values. See docs/operate/kubernetes.md for the Secrets.
# Do not edit. To regenerate, run HelmChartTests (tests/integration/deploy) with UPDATE_GOLDEN=1.
---
# Source: sched/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sched
  namespace: "sched"
  labels:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: sched
      app.kubernetes.io/instance: "sched"
      app.kubernetes.io/component: node

---
# Source: sched/templates/config.yaml
# The nodes reload this file, so changing the log level restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: sched-config
  namespace: "sched"
  labels:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
data:
  schedd.json: "{}"

---
# Source: sched/templates/members.yaml
# The member list is not in the pod template, so changing the replica count restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: sched-members
  namespace: "sched"
  labels:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
  # The pods still need this ConfigMap after a rejected change to one replica.
  annotations: {argocd.argoproj.io/sync-options: PruneLast=true}
data:
  SCHED_MEMBER: sched-0=sched-0.sched-nodes.sched.svc.cluster.local:7071:7072,sched-1=sched-1.sched-nodes.sched.svc.cluster.local:7071:7072,sched-2=sched-2.sched-nodes.sched.svc.cluster.local:7071:7072
  SCHED_BOOTSTRAP: "false"

---
# Source: sched/templates/services.yaml
# The address for clients and workers. It leads to the nodes that have caught up.
apiVersion: v1
kind: Service
metadata:
  name: sched
  namespace: "sched"
  labels:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
  ports:
    - {name: api, port: 7070, targetPort: api}
---
# Source: sched/templates/services.yaml
# Each node has a DNS name before it is ready, because nodes must find each other to elect a leader.
apiVersion: v1
kind: Service
metadata:
  name: sched-nodes
  namespace: "sched"
  labels:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
  ports:
    - {name: api, port: 7070}
    - {name: raft, port: 7071}
    - {name: peer, port: 7072}

---
# Source: sched/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sched
  namespace: "sched"
  labels:
    app.kubernetes.io/name: sched
    app.kubernetes.io/instance: "sched"
    app.kubernetes.io/component: node
spec:
  serviceName: sched-nodes
  replicas: 3
  # No node is ready until a quorum runs, so several nodes must start together. Updates still replace one at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: sched
      app.kubernetes.io/instance: "sched"
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/component: node
        app.kubernetes.io/instance: sched
        app.kubernetes.io/name: sched
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 7070
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 7070
        runAsNonRoot: true
        runAsUser: 7070
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90 # A leader hands over before it exits.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: sched
                  app.kubernetes.io/instance: "sched"
                  app.kubernetes.io/component: node
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: sched
              app.kubernetes.io/instance: "sched"
              app.kubernetes.io/component: node
      containers:
        - name: schedd
          image: localhost/sched:1.0.0-rc.3
          command: [/usr/bin/schedd, --config, /etc/sched/schedd.json]
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          envFrom:
            - configMapRef: {name: sched-members}
          env:
            - {name: SCHED_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - name: SCHED_ADVERTISE_ADDRESS
              value: "$(SCHED_NAME).sched-nodes.sched.svc.cluster.local:7070"
            - name: SCHED_API
              value: "0.0.0.0:7070"
            - name: SCHED_AUTO_REPLACE
              value: "false"
            - name: SCHED_BOOTSTRAP_TOKEN_FILE
              value: "/etc/sched/token"
            - name: SCHED_CLUSTER_NAME
              value: "sched"
            - name: SCHED_DATA_DIR
              value: "/data"
            - name: SCHED_HTTP
              value: "0.0.0.0:7073"
            - name: SCHED_PEER
              value: "0.0.0.0:7072"
            - name: SCHED_RAFT
              value: "0.0.0.0:7071"
            - name: SCHED_RESET_WHEN_REMOVED
              value: "true"
            - name: SCHED_SECRET_FILE
              value: "/etc/sched/secret"
            - name: SCHED_TLS_SAN
              value: "sched,sched.sched,sched.sched.svc,sched.sched.svc.cluster.local"
          ports:
            - {name: api, containerPort: 7070}
            - {name: raft, containerPort: 7071}
            - {name: peer, containerPort: 7072}
            - {name: http, containerPort: 7073}
          startupProbe: {httpGet: {path: /health/live, port: http}, periodSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /health/live, port: http}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/ready, port: http}, periodSeconds: 2, timeoutSeconds: 2}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 2Gi
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secrets, mountPath: /etc/sched, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              - configMap: {name: sched-config}
              - secret: {name: "sched-cluster", items: [{key: secret, path: secret}]}
              - secret: {name: "sched-bootstrap-token", items: [{key: token, path: token}]}
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
