# A CronJob that runs under a lock: once for each firing, even if Kubernetes starts it twice, if several clusters have it, or if
# machines outside have the same job. What its command starts ends before its lock does.
#
# An init container copies the static baton into the pod, so the job's image needs no baton, C library or shell. Replace the
# image busybox with yours, and `args` with your command.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: nightly
  namespace: baton
spec:
  schedule: "0 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      # A restart or a further pod repeats a failed firing only if baton allows more attempts: docs/guides/kubernetes.md.
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          # SIGTERM ends the command and gives the lock back.
          terminationGracePeriodSeconds: 30
          securityContext:
            runAsNonRoot: true
            runAsUser: 7420
            runAsGroup: 7420
            fsGroup: 7420
            seccompProfile:
              type: RuntimeDefault
          initContainers:
            - name: baton
              image: localhost/baton:1.3.0
              command: [cp, /usr/local/bin/baton, /baton/]
              resources:
                requests:
                  cpu: 10m
                  memory: 32Mi
                limits:
                  memory: 64Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: baton
                  mountPath: /baton
          containers:
            - name: nightly
              image: docker.io/library/busybox:1
              # Under `concurrencyPolicy: Replace`, the previous pod has the lock until it exits. Keep --wait above its grace period.
              command: [/baton/baton, run, nightly, --verbose, --ttl, 10m, --wait, 45s, --]
              args: [env]
              # The endpoint, and with TLS the path of the CA. The chart creates it.
              envFrom:
                - configMapRef:
                    name: baton-client
              env:
                # The Job's name tells the firing. A Job that is started by hand takes a plain lock.
                # Every Kubernetes sets this label; batch.kubernetes.io/job-name is missing before 1.27.
                - name: BATON_KUBERNETES_JOB
                  valueFrom:
                    fieldRef:
                      fieldPath: metadata.labels['job-name']
                # All pods of a Job are one holder, so that a later one reports the failure of an earlier one.
                - name: JOB_UID
                  valueFrom:
                    fieldRef:
                      fieldPath: metadata.labels['controller-uid']
                - name: BATON_HOLDER
                  value: $(BATON_KUBERNETES_JOB).$(JOB_UID)
                # Each line that the command prints becomes a log record with time, schedule and stream.
                - name: BATON_OUTPUT
                  value: labelled
                # A token with the role `lock`.
                - name: BATON_TOKEN_FILE
                  value: /etc/baton/token
              resources:
                requests:
                  cpu: 100m
                  memory: 64Mi
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: baton
                  mountPath: /baton
                  readOnly: true
                - name: token
                  mountPath: /etc/baton
                  readOnly: true
          volumes:
            - name: baton
              emptyDir: {}
            - name: token
              projected:
                defaultMode: 0440
                sources:
                  - secret:
                      name: baton-nightly
                  # The chart's tls.secretName.
                  - secret:
                      name: baton-tls
                      optional: true
                      items:
                        - key: ca.crt
                          path: ca.crt
