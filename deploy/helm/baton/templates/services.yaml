{{- if include "baton.hasServer" . }}
{{- $name := include "baton.name" . }}
# For clients: whichever nodes can serve.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "baton.selector" . | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.service.port }}
      targetPort: http
---
# Gives each node a name of its own. The others must find it before it is ready, since it becomes ready by finding them.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels:
    {{- include "baton.labels" . | nindent 4 }}
    baton/metrics: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "baton.selector" . | nindent 4 }}
  ports:
    - name: http
      port: 7420
      targetPort: http
    - name: raft
      port: 7421
      targetPort: raft
{{- end }}
