{{- if include "baton.syncsMembership" . }}
{{- $name := printf "%s-membership" (include "baton.name" .) }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "baton.name" .) }}
{{- $account := lookup "v1" "ServiceAccount" .Release.Namespace $name }}
{{- /* A rollback to a revision without these objects would delete them while the surplus pods still need them to leave. */}}
{{- $keeps := or (and $set (not $set.spec.template.spec.serviceAccountName)) (dig "metadata" "annotations" "helm.sh/resource-policy" "" $account) }}
{{- $metadata := dict "name" $name "labels" (include "baton.labels" . | fromYaml) }}
{{- if $keeps }}
{{- $_ := set $metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- toYaml $metadata | nindent 2 }}
{{- with (lookup "v1" "ServiceAccount" .Release.Namespace "default").imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
---
# To read the replica count, and to undo a change to fewer than three.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ include "baton.name" . }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
{{- if .Values.networkPolicy.enabled }}
---
# A stopping node asks the API server whether it is being scaled away.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "baton.selector" . | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- range .Values.networkPolicy.apiServerPorts | default (list 443 6443 8443) }}
        - port: {{ . }}
        {{- end }}
      {{- with .Values.networkPolicy.apiServers }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- if not .Values.maintenance }}
---
# Removes the members whose pods were scaled away without leaving. It is ready while there are none.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
spec:
  replicas: 1
  revisionHistoryLimit: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: baton-membership
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      {{- include "baton.podMetadata" (list . "baton-membership") | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "baton.adminPod" . | nindent 6 }}
      containers:
        - name: sync
          command: [baton, member, sync, {{ include "baton.name" . | quote }}]
          readinessProbe:
            exec:
              command: [baton, member, sync, {{ include "baton.name" . | quote }}, --check]
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 1
          {{- include "baton.adminContainer" . | nindent 10 }}
{{- end }}
{{- end }}
