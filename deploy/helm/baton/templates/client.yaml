{{- if include "baton.hasServer" . }}
# For the envFrom of a job's pod, which mounts the CA.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "baton.name" . }}-client
  labels:
    {{- include "baton.labels" . | nindent 4 }}
data:
  BATON_ENDPOINT: {{ include "baton.url" . }}
  {{- if .Values.tls.secretName }}
  BATON_CA_FILE: /etc/baton/ca.crt
  {{- end }}
{{- end }}
