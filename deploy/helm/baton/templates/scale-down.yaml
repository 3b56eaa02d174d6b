{{- /* A pod can't tell whether it is stopped for good, so that nodes leave the cluster before their pods go, and not as they go. */ -}}
{{- $name := include "baton.name" . }}
{{- $before := int .Values.scaleDownFrom }}
{{- $known := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if $known }}
{{- $before = max $before (int $known.spec.replicas) }}
{{- end }}
{{- if gt $before (int .Values.replicas) }}
# When it fails, helm changes nothing: all pods stay.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-scale-down
  labels:
    app.kubernetes.io/name: baton-scale-down
    app.kubernetes.io/instance: {{ .Release.Name }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        app.kubernetes.io/name: baton-scale-down
        app.kubernetes.io/instance: {{ .Release.Name }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- include "baton.podSecurity" . | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      containers:
        - name: remove
          image: {{ include "baton.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # One after the other, the last one first; each until the cluster doesn't know it any more.
          command:
            - /bin/sh
            - -c
            - |
              for node in {{ range $i := untilStep (sub $before 1 | int) (sub (int .Values.replicas) 1 | int) -1 }}{{ $name }}-{{ $i }} {{ end }}; do
                  while said=$(baton member rm "$node" 2>&1); [ "$said" != "baton: there is no member $node" ]; do
                      echo "$node: ${said:-is leaving}"
                      sleep 1
                  done
                  echo "$node has left"
              done
          env:
            - name: BATON_ENDPOINT
              value: {{ include "baton.url" . }}
            {{- if .Values.tokens.secretName }}
            - name: BATON_TOKEN_FILE
              value: /etc/baton/tokens/admin
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: BATON_CA_FILE
              value: /etc/baton/tls/ca.crt
            {{- end }}
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
          securityContext:
            {{- include "baton.containerSecurity" . | nindent 12 }}
          {{- if or .Values.tokens.secretName .Values.tls.secretName }}
          volumeMounts:
            {{- if .Values.tokens.secretName }}
            - name: tokens
              mountPath: /etc/baton/tokens
              readOnly: true
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: tls
              mountPath: /etc/baton/tls
              readOnly: true
            {{- end }}
      volumes:
        {{- with .Values.tokens.secretName }}
        - name: tokens
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.tls.secretName }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
          {{- end }}
{{- end }}
