{{- if and (include "baton.hasServer" .) .Values.networkPolicy.enabled }}
# Nodes talk to each other and ask for names; clients reach the HTTP port only.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "baton.name" . }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "baton.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "baton.selector" . | nindent 14 }}
      ports:
        - port: http
        - port: raft
    - ports:
        - port: http
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ $.Release.Name }}
            matchExpressions:
              - key: app.kubernetes.io/name
                operator: In
                values: [baton-agent, baton-membership, baton-notify, baton-scale-down]
      {{- end }}
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "baton.selector" . | nindent 14 }}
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
{{- end }}
