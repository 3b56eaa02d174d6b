# README.md has a table of these values. Unknown keys are rejected (values.schema.json).

image:
  repository: localhost/baton # where you pushed the image of deploy/Dockerfile
  tag: "" # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

# If false, the release has only the agents, for a cluster elsewhere.
server:
  enabled: true

# The number of nodes.
replicas: 3

# The membership follows the replica count however it changes: helm rollback, kubectl scale. This needs a Role that may get and
# update the scale of the StatefulSet. If false, scale down only with helm upgrade.
syncMembership: true

# The number of nodes that bootstrap the cluster: 1 or 3. Never change it afterwards.
founders: 3

# When `replicas` is lowered, a Job removes the surplus nodes from the cluster before their pods are deleted. Helm reads the previous
# count from Kubernetes; set it here when rendering without cluster access (GitOps).
scaleDownFrom: 0

# Names of existing Secrets: the chart creates none, and takes no secret as a value.
clusterKey:
  secretName: baton-cluster-key # by which nodes know each other. Its key: cluster-key. Empty: not used, needs tls.betweenNodes
tokens:
  secretName: baton-tokens # who may do what. Its keys: tokens (the file of --tokens), admin (the secret of an admin's token). Empty: needs `insecure`
tls:
  secretName: "" # certificates. Its keys: tls.crt, tls.key, ca.crt. Empty: plain HTTP
  betweenNodes: true # by these certificates, too

# Required to run without tokens, which gives full access to any client that reaches the service.
insecure: false

# Other batond settings, as listed by its --help: {BATON_LOG_FORMAT: json}
settings: {}

storage:
  size: 5Gi # enough for the fullest state that there can be
  className: "" # empty: the cluster's default
  # What happens to the volume of a pod that is scaled away. With Delete, scaling below 3 can lose the cluster's data.
  whenScaled: Retain
  # … and when the release is uninstalled.
  whenDeleted: Retain

resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 2Gi

service:
  type: ClusterIP
  port: 7420
  annotations: {}

# Allows one eviction at a time.
podDisruptionBudget:
  enabled: true

# Pod anti-affinity by host: `required` leaves a pod unscheduled rather than share a host; `preferred`; `none`.
spread: preferred
# The label by which pods are spread over zones. Empty: zones are ignored.
zoneKey: topology.kubernetes.io/zone

networkPolicy:
  enabled: true
  # Allowed clients, as a list of NetworkPolicyPeer. Empty: all.
  clients: []
  # The egress that syncMembership needs: the API server's ports, and its addresses as a list of NetworkPolicyPeer. Empty: any.
  apiServerPorts: [443, 6443, 8443]
  apiServers: []

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # A token with the role `read`, when tokens are on.
  tokenSecret:
    name: ""
    key: token
prometheusRule:
  enabled: false
  labels: {}

# Runs `baton notify`: docs/guides/notifications.md.
notify:
  enabled: false
  replicas: 2
  # Its keys: webhook (the URL), token (the secret of a token with the role `lock`, when tokens are on), and heartbeat (a URL).
  secretName: baton-notify
  heartbeat: false # request the URL under the key heartbeat each minute
  # Other settings, as listed by `baton notify --help`: {BATON_NOTIFY_REMIND: 24h, BATON_NOTIFY_DASHBOARD_URL: https://baton.example.org}
  settings: {}

# Runs `baton agent` on every Kubernetes node: docs/guides/kubernetes.md.
agent:
  enabled: false
  # The agent's file (docs/reference/agent.md). An edit restarts no pod.
  jobs: []
  defaults: {} # added to {keep_output: 10}
  config: {} # other top-level keys: {forget_after: 10m, limits: {heavy: 1}}
  secretName: baton-agent # Its key: token, of the role `lock`. Empty: no token
  endpoint: "" # URLs of a cluster outside this release, separated by commas
  caSecretName: "" # Its key: ca.crt. Empty: tls.secretName, or with `endpoint` the image's CAs
  holder: $(NODE_NAME) # add a prefix if several Kubernetes clusters have the same node names
  # The longest time that a stopping pod waits for its running jobs. A job's own `drain` can only shorten it.
  drainSeconds: 86400
  image: "" # with your jobs' programs, as REPOSITORY:TAG; the static baton is copied into it. Empty: baton's own
  runAsUser: 7420
  # For node maintenance: privileged, as root, with the node's processes, and with its state on the node.
  host: false
  # As in a pod. The jobs run in the agent's container.
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
    limits:
      memory: 1Gi
  env: []
  volumes: []
  volumeMounts: []
  serviceAccountName: ""
  nodeSelector: {}
  affinity: {}
  tolerations: [] # beside those below

# Pods idle, so that their data can be inspected, restored or recovered: docs/operations/kubernetes.md.
maintenance: false

# Leaves the user, group and fsGroup of every pod to the platform, as OpenShift requires. agent.runAsUser is then ignored.
platformUser: false

# For every pod of the chart. Only the nodes get affinity.podAntiAffinity, and the agents have their own affinity and nodeSelector.
affinity: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
