{{- /* With --reuse-values, an older release lacks these values. */}}
{{- $agent := .Values.agent | default dict }}
{{- if $agent.enabled }}
{{- $name := printf "%s-agent" (include "baton.name" .) }}
{{- $drain := $agent.drainSeconds | default 86400 | int }}
{{- $ca := $agent.caSecretName | default (ternary "" .Values.tls.secretName (not (empty $agent.endpoint))) }}
{{- $token := ternary $agent.secretName "baton-agent" (hasKey $agent "secretName") }}
{{- $baton := ternary "/baton/baton" "/usr/local/bin/baton" (not (empty $agent.image)) }}
{{- $config := merge (dict "jobs" ($agent.jobs | default list)) ($agent.config | default dict) }}
{{- /* `baton logs` finds the pod by this name. */}}
{{- $config = merge $config (dict "watch" true "name" (printf "%s.%s" $name .Release.Namespace)) }}
{{- /* Not in values.yaml, which --reuse-values ignores, and not with `merge`, which overwrites 0. */}}
{{- $_ := set $config "defaults" (dict "keep_output" 10) }}
{{- range $key, $value := $agent.defaults }}
{{- $_ := set $config.defaults $key $value }}
{{- end }}
{{- range $agent.jobs }}
{{- if and (or .reboot_if $config.defaults.reboot_if) (not $agent.host) }}
{{- fail "reboot_if needs agent.host=true: only then does a turn outlast the node's reboot" }}
{{- end }}
{{- end }}
# The agents reload it, so nothing of it is in the pod's template.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
data:
  agent.yaml: |
    {{- toYaml $config | nindent 4 }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
spec:
  # A node never has two agents of one name, and a pod that cannot start ends the rollout.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  minReadySeconds: 5
  revisionHistoryLimit: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: baton-agent
      app.kubernetes.io/instance: {{ .Release.Name }}
  template:
    metadata:
      {{- include "baton.podMetadata" (list . "baton-agent") | nindent 6 }}
    spec:
      {{- $pod := omit (include "baton.pod" . | fromYaml) "nodeSelector" }}
      {{- if $agent.host }}
      {{- $_ := set $pod "securityContext" (dict "runAsUser" 0 "runAsGroup" 0) }}
      {{- $_ := set $pod "hostPID" true }}
      {{- else if and $agent.runAsUser (not .Values.platformUser) }}
      {{- $_ := set $pod.securityContext "runAsUser" (int $agent.runAsUser) }}
      {{- end }}
      {{- with concat ($pod.tolerations | default list) ($agent.tolerations | default list) }}
      {{- $_ := set $pod "tolerations" . }}
      {{- end }}
      {{- $_ := set $pod "automountServiceAccountToken" (not (empty $agent.serviceAccountName)) }}
      {{- range $key, $value := pick $agent "nodeSelector" "affinity" "serviceAccountName" }}
      {{- if $value }}{{ $_ := set $pod $key $value }}{{ end }}
      {{- end }}
      {{- toYaml $pod | nindent 6 }}
      # Beyond the drain: kill_after, the report and on_failure. An idle agent stops at once.
      terminationGracePeriodSeconds: {{ add $drain 120 }}
      {{- if $agent.image }}
      initContainers:
        - name: baton
          image: {{ include "baton.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [cp, /usr/local/bin/baton, /baton/]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 64Mi
          securityContext:
            {{- include "baton.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: baton
              mountPath: /baton
      {{- end }}
      containers:
        - name: agent
          image: {{ $agent.image | default (include "baton.image" .) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [{{ $baton }}, agent, --config, /etc/baton-agent/agent.yaml, --set, "drain={{ $drain }}s", --set, "listen=:7480"]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: BATON_HOLDER
              value: {{ $agent.holder | default "$(NODE_NAME)" | quote }}
            - name: STATE_DIRECTORY
              value: /var/lib/baton
            - name: BATON_ENDPOINT
              value: {{ $agent.endpoint | default (include "baton.url" .) | quote }}
            {{- if $token }}
            - name: BATON_TOKEN_FILE
              value: /etc/baton/token/token
            {{- end }}
            {{- if $ca }}
            - name: BATON_CA_FILE
              value: /etc/baton/tls/ca.crt
            {{- end }}
            {{- with $agent.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: metrics
              containerPort: 7480
          # There is no liveness probe, since a restart would end running jobs.
          readinessProbe:
            httpGet:
              path: /health
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 3
          # The image's stop signal may be one that ends running jobs at once, and Kubernetes may send it twice.
          lifecycle:
            preStop:
              exec:
                command: [{{ $baton }}, agent, --stop, /var/lib/baton]
          {{- with $agent.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- ternary "privileged: true" (include "baton.containerSecurity" .) (not (empty $agent.host)) | nindent 12 }}
          volumeMounts:
            - name: jobs
              mountPath: /etc/baton-agent
              readOnly: true
            - name: state
              mountPath: /var/lib/baton
            - name: tmp
              mountPath: /tmp
            {{- if $agent.image }}
            - name: baton
              mountPath: /baton
              readOnly: true
            {{- end }}
            {{- if $token }}
            - name: token
              mountPath: /etc/baton/token
              readOnly: true
            {{- end }}
            {{- if $ca }}
            - name: tls
              mountPath: /etc/baton/tls
              readOnly: true
            {{- end }}
            {{- with $agent.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: jobs
          configMap:
            name: {{ $name }}
        - name: state
          {{- if $agent.host }}
          hostPath:
            path: /var/lib/{{ $name }}.{{ .Release.Namespace }}
            type: DirectoryOrCreate
          {{- else }}
          emptyDir: {}
          {{- end }}
        - name: tmp
          emptyDir: {}
        {{- if $agent.image }}
        - name: baton
          emptyDir: {}
        {{- end }}
        {{- with $token }}
        - name: token
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: token
                path: token
        {{- end }}
        {{- with $ca }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 0440
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
        {{- with $agent.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
