# A CronJob that needs its own image, its service account and envFrom. It runs until /tmp/finish exists.
apiVersion: v1
kind: ServiceAccount
metadata: {name: reporter}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: report}
data: {AUDIENCE: the board}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "0 3 29 2 *"
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: reporter
          restartPolicy: Never
          containers:
            - name: report
              image: localhost/busybox:1
              envFrom: [{configMapRef: {name: report}}]
              volumeMounts: [{name: tmp, mountPath: /tmp}]
              command:
                - sh
                - -c
                - |
                  echo "started for $AUDIENCE"
                  until [ -e /tmp/finish ]; do sleep 1; done
                  echo "finished in `cat /var/run/secrets/kubernetes.io/serviceaccount/namespace`"
          volumes: [{name: tmp, emptyDir: {}}]
