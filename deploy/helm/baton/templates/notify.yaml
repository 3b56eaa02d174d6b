{{- /* With --reuse-values, an older release lacks these values. */}}
{{- $notify := .Values.notify | default dict }}
{{- if and $notify.enabled (not .Values.maintenance) }}
# The replicas elect one by a lock, which sends the messages.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "baton.name" . }}-notify
  labels:
    {{- include "baton.labels" . | nindent 4 }}
spec:
  replicas: {{ $notify.replicas | default 2 }}
  revisionHistoryLimit: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: baton-notify
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      {{- include "baton.podMetadata" (list . "baton-notify") | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      {{- include "baton.pod" . | nindent 6 }}
      {{- with omit (.Values.affinity | default dict) "podAntiAffinity" }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      volumes:
        - name: notify
          secret:
            secretName: {{ $notify.secretName | default "baton-notify" }}
            defaultMode: 0440
        {{- with .Values.tls.secretName }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
      containers:
        - name: notify
          image: {{ include "baton.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [baton, notify]
          env:
            - name: BATON_ENDPOINT
              value: {{ include "baton.url" . }}
            - name: BATON_NOTIFY_WEBHOOK_FILE
              value: /etc/baton/notify/webhook
            {{- if $notify.heartbeat }}
            - name: BATON_NOTIFY_HEARTBEAT_FILE
              value: /etc/baton/notify/heartbeat
            {{- end }}
            {{- if .Values.tokens.secretName }}
            - name: BATON_TOKEN_FILE
              value: /etc/baton/notify/token
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: BATON_CA_FILE
              value: /etc/baton/tls/ca.crt
            {{- end }}
            {{- range $name, $value := $notify.settings }}
            - name: {{ $name }}
              value: {{ include "baton.envValue" $value }}
            {{- end }}
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 256Mi
          securityContext:
            {{- include "baton.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: notify
              mountPath: /etc/baton/notify
              readOnly: true
            {{- if .Values.tls.secretName }}
            - name: tls
              mountPath: /etc/baton/tls
              readOnly: true
            {{- end }}
{{- end }}
