# All that can be switched on, and fewer replicas than before.
replicas: 5
scaleDownFrom: 7
image:
  repository: registry.example.org/baton
  pullSecrets: [registry]
tls:
  secretName: baton-tls
settings:
  BATON_LOG_FORMAT: json
  BATON_ELECTION_TIMEOUT: 1000
storage:
  className: fast
  whenScaled: Delete
spread: required
service:
  type: LoadBalancer
  annotations: {example.org/internal: "true"}
networkPolicy:
  clients:
    - namespaceSelector: {matchLabels: {jobs: "yes"}}
    - ipBlock: {cidr: 10.0.0.0/8}
  apiServerPorts: [16443]
  apiServers:
    - ipBlock: {cidr: 10.1.0.0/24}
serviceMonitor:
  enabled: true
  labels: {release: prometheus}
  tokenSecret: {name: baton-metrics}
prometheusRule:
  enabled: true
notify:
  enabled: true
  heartbeat: true
  settings: {BATON_NOTIFY_AFTER: 2}
agent:
  enabled: true
  image: registry.example.org/tools:1
  runAsUser: 1000
  jobs: [{job: prune, cron: "0 2 * * *", hosts: each, shell: prune}]
  defaults: {output: labelled}
  config: {forget_after: 10m}
  env: [{name: CACHE, value: /cache}]
  volumes: [{name: cache, emptyDir: {}}]
  volumeMounts: [{name: cache, mountPath: /cache}]
  nodeSelector: {pool: workers}
podAnnotations: {example.org/owner: ops}
podLabels: {team: ops}
nodeSelector: {disk: ssd}
tolerations:
  - {key: dedicated, operator: Exists}
priorityClassName: system-cluster-critical
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [infra]}]}]
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: example.org/rack, labelSelector: {matchLabels: {team: ops}}}
