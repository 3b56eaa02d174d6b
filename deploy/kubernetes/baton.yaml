# Made by tests/deploy/kubernetes/run.sh --write from deploy/helm/baton, with its default values: change those.
---
# A stopping node asks the API server whether it is being scaled away.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: baton
    app.kubernetes.io/name: baton
    app.kubernetes.io/version: 1.3.0
  name: baton-membership
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: baton
      app.kubernetes.io/instance: baton
  policyTypes: [Egress]
  egress:
    - ports:
        - port: 443
        - port: 6443
        - port: 8443
---
# Nodes talk to each other and ask for names; clients reach the HTTP port only.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: baton
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: baton
      app.kubernetes.io/instance: baton
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: baton
              app.kubernetes.io/instance: baton
      ports:
        - port: http
        - port: raft
    - ports:
        - port: http
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: baton
              app.kubernetes.io/instance: baton
      ports:
        - port: 7420
        - port: 7421
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
        - port: 5353
          protocol: UDP
        - port: 5353
          protocol: TCP
---
# One at a time: the others are a majority as long as nothing else fails.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: baton
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: baton
      app.kubernetes.io/instance: baton
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: baton
    app.kubernetes.io/name: baton
    app.kubernetes.io/version: 1.3.0
  name: baton-membership
---
# For the envFrom of a job's pod, which mounts the CA.
apiVersion: v1
kind: ConfigMap
metadata:
  name: baton-client
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
data:
  BATON_ENDPOINT: http://baton.baton.svc:7420
---
# To read the replica count, and to undo a change to fewer than three.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/instance: baton
    app.kubernetes.io/name: baton
    app.kubernetes.io/version: 1.3.0
  name: baton-membership
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [baton]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: baton
    app.kubernetes.io/name: baton
    app.kubernetes.io/version: 1.3.0
  name: baton-membership
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baton-membership
subjects:
  - kind: ServiceAccount
    name: baton-membership
---
# For clients: whichever nodes can serve.
apiVersion: v1
kind: Service
metadata:
  name: baton
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
  ports:
    - name: http
      port: 7420
      targetPort: http
---
# Gives each node a name of its own. The others must find it before it is ready, since it becomes ready by finding them.
apiVersion: v1
kind: Service
metadata:
  name: baton-peers
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
    baton/metrics: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
  ports:
    - name: http
      port: 7420
      targetPort: http
    - name: raft
      port: 7421
      targetPort: raft
---
# Removes the members whose pods were scaled away without leaving. It is ready while there are none.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: baton-membership
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
spec:
  replicas: 1
  revisionHistoryLimit: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: baton-membership
      app.kubernetes.io/instance: baton
  template:
    metadata:
      labels:
        app.kubernetes.io/name: baton-membership
        app.kubernetes.io/instance: baton
    spec:
      serviceAccountName: baton-membership
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7420
        runAsGroup: 7420
        fsGroup: 7420
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      volumes:
        - name: tokens
          secret:
            secretName: baton-tokens
            defaultMode: 0440
      containers:
        - name: sync
          command: [baton, member, sync, "baton"]
          readinessProbe:
            exec:
              command: [baton, member, sync, "baton", --check]
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 1
          image: localhost/baton:1.3.0
          imagePullPolicy: IfNotPresent
          env:
            - name: BATON_ENDPOINT
              value: http://baton.baton.svc:7420
            - name: BATON_TOKEN_FILE
              value: /etc/baton/tokens/admin
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tokens
              mountPath: /etc/baton/tokens
              readOnly: true
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: baton
  labels:
    app.kubernetes.io/name: baton
    app.kubernetes.io/instance: baton
    app.kubernetes.io/version: "1.3.0"
spec:
  replicas: 3
  serviceName: baton-peers
  # A node is ready when it knows a leader, and there is none before most nodes are up: one after the other they would never start.
  # Updates go one by one all the same, each when the one before is ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Said, since without it a pod that is deleted during an update comes back as the old one.
    rollingUpdate:
      partition: 0
  minReadySeconds: 5
  revisionHistoryLimit: 5
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: baton
      app.kubernetes.io/instance: baton
  template:
    metadata:
      labels:
        app.kubernetes.io/name: baton
        app.kubernetes.io/instance: baton
    spec:
      serviceAccountName: baton-membership
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7420
        runAsGroup: 7420
        fsGroup: 7420
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # batond stops in less than 5 s. The rest is for a surplus node to leave the cluster.
      terminationGracePeriodSeconds: 60
      containers:
        - name: batond
          image: localhost/baton:1.3.0
          imagePullPolicy: IfNotPresent
          # The first ones found the cluster together, and come back as new members when their volume was lost; the others join.
          # The data of a removed member is discarded, unless the member was removed while in this pod: that removal must last.
          # A member that was removed while down finds out only after it starts, so a pod adopts existing data once it is ready.
          command:
            - /bin/sh
            - -c
            - |
              case ${BATON_NODE##*-} in
              0 | 1 | 2) exec batond --cluster "$FOUNDERS" --rejoin "$BATON_ENDPOINT" ;;
              esac
              if [ -d "$BATON_DATA_DIR" ] && [ "$(cat /var/lib/baton/pod-uid 2>/dev/null)" != "$POD_UID" ]; then
                  case $(batond inspect "$BATON_DATA_DIR" 2>/dev/null) in
                  *'was removed from its cluster'*) rm -rf "$BATON_DATA_DIR" ;;
                  esac
              fi
              if [ -d "$BATON_DATA_DIR" ]; then
                  (until batond health >/dev/null 2>&1; do sleep 1; done; echo "$POD_UID" >/var/lib/baton/pod-uid) &
              else
                  echo "$POD_UID" >/var/lib/baton/pod-uid
              fi
              exec batond --cluster "$BATON_NODE=$BATON_NODE.$DOMAIN" --join "$BATON_ENDPOINT"
          env:
            - name: BATON_NODE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            - name: DOMAIN
              value: baton-peers.baton.svc
            - name: FOUNDERS
              value: baton-0=baton-0.baton-peers.baton.svc,baton-1=baton-1.baton-peers.baton.svc,baton-2=baton-2.baton-peers.baton.svc
            # For who comes back or joins, and for `baton` in this container.
            - name: BATON_ENDPOINT
              value: http://baton.baton.svc:7420
            # A new volume may have a lost+found.
            - name: BATON_DATA_DIR
              value: /var/lib/baton/data
            - name: BATON_CLUSTER_KEY_FILE
              value: /etc/baton/key/cluster-key
            - name: BATON_TOKENS
              value: /etc/baton/tokens/tokens
            - name: BATON_JOIN_TOKEN_FILE
              value: /etc/baton/tokens/admin
            - name: BATON_TOKEN_FILE
              value: /etc/baton/tokens/admin
          ports:
            - name: http
              containerPort: 7420
            - name: raft
              containerPort: 7421
          # A node that joins opens its port when it has been taken in, which may wait for others.
          startupProbe:
            httpGet:
              path: /health/live
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /health/live
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/ready
              port: http
              scheme: HTTP
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          # Until everybody has heard that it isn't among the service's addresses any more. A surplus node then leaves the cluster.
          lifecycle:
            preStop:
              exec:
                command: [/bin/sh, -c, 'sleep 3; exec baton member sync baton --stopping "$BATON_NODE"']
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/baton
            - name: key
              mountPath: /etc/baton/key
              readOnly: true
            - name: tokens
              mountPath: /etc/baton/tokens
              readOnly: true
      # Open to the process's group, and to nobody else.
      volumes:
        - name: key
          secret:
            secretName: baton-cluster-key
            defaultMode: 0440
        - name: tokens
          secret:
            secretName: baton-tokens
            defaultMode: 0440
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: baton
                  app.kubernetes.io/name: baton
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: baton
              app.kubernetes.io/instance: baton
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: baton
          app.kubernetes.io/instance: baton
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 5Gi
