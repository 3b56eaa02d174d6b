{{- if and (include "baton.hasServer" .) .Values.podDisruptionBudget.enabled }}
# One at a time: the others are a majority as long as nothing else fails.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "baton.name" . }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "baton.selector" . | nindent 6 }}
{{- end }}
