{{/* The release's name, with "baton" in it. */}}
{{- define "baton.name" -}}
{{- if contains "baton" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}{{ else }}{{ printf "%s-baton" (.Release.Name | trunc 34 | trimSuffix "-") }}{{ end }}
{{- end }}

{{- define "baton.selector" -}}
app.kubernetes.io/name: baton
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* A version as a label's value, which can't contain "+", has at most 63 characters, and ends with a letter or a digit. */}}
{{- define "baton.versionLabel" -}}
{{ . | replace "+" "_" | trunc 63 | trimAll "-._" }}
{{- end }}

{{/* The value of an environment variable. Helm reads the numbers of a values file as floats, and `quote` alone would write 1e+06. */}}
{{- define "baton.envValue" -}}
{{ ternary . (toJson .) (kindIs "string" .) | quote }}
{{- end }}

{{- define "baton.labels" -}}
{{ include "baton.selector" . }}
app.kubernetes.io/version: {{ include "baton.versionLabel" .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "baton.versionLabel" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{- define "baton.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default (replace "+" "_" .Chart.AppVersion) }}
{{- end }}

{{/* Behind a pod's name: where it is found by all others, also before it is ready. */}}
{{- define "baton.domain" -}}
{{ include "baton.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "baton.url" -}}
{{ ternary "https" "http" (ne .Values.tls.secretName "") }}://{{ include "baton.name" . }}.{{ .Release.Namespace }}.svc:{{ .Values.service.port }}
{{- end }}

{{/* The founders, the same text on each of them. */}}
{{- define "baton.founders" -}}
{{- range $i := until (int .Values.founders) }}
{{- $pod := printf "%s-%d" (include "baton.name" $) $i }}
{{- if $i }},{{ end }}{{ $pod }}={{ $pod }}.{{ include "baton.domain" $ }}
{{- end }}
{{- end }}

{{/* What the "restricted" pod security standard asks for, and a root filesystem that nobody can write to. */}}
{{- define "baton.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.platformUser }}
runAsUser: 7420
runAsGroup: 7420
fsGroup: 7420
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "baton.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* Values that are right one by one, and wrong together. */}}
{{- define "baton.check" -}}
{{- $agent := .Values.agent | default dict }}
{{- if and (not (include "baton.hasServer" .)) (or (not $agent.enabled) (not $agent.endpoint) (.Values.notify | default dict).enabled) }}
{{- fail "server.enabled=false leaves only the agents: give agent.enabled=true and agent.endpoint, and no notify.enabled" }}
{{- end }}
{{- if lt (int .Values.replicas) (int .Values.founders) }}
{{- fail (printf "replicas (%d) can't be fewer than founders (%d), which never change" (int .Values.replicas) (int .Values.founders)) }}
{{- end }}
{{- if and (not .Values.tokens.secretName) (not .Values.insecure) }}
{{- fail "give tokens.secretName, or insecure=true if whoever reaches the service may do everything" }}
{{- end }}
{{- if and (not .Values.clusterKey.secretName) (not (and .Values.tls.secretName .Values.tls.betweenNodes)) }}
{{- fail "nodes know each other by clusterKey.secretName, or by tls.secretName with tls.betweenNodes: give one" }}
{{- end }}
{{- if and .Values.serviceMonitor.enabled .Values.tokens.secretName (not .Values.serviceMonitor.tokenSecret.name) }}
{{- fail "/metrics wants a token: give serviceMonitor.tokenSecret.name, a Secret with one of the role read" }}
{{- end }}
{{- end }}

{{/* Not empty unless it is switched off. With --reuse-values, an older release may lack the value. */}}
{{- define "baton.syncsMembership" -}}
{{ if and (include "baton.hasServer" .) (ne (toString .Values.syncMembership) "false") }}true{{ end }}
{{- end }}

{{/* Likewise. */}}
{{- define "baton.hasServer" -}}
{{ if ne (toString (.Values.server | default dict).enabled) "false" }}true{{ end }}
{{- end }}

{{/* Labels and annotations of every pod. Takes a list: the context, and the pod's app.kubernetes.io/name. */}}
{{- define "baton.podMetadata" -}}
{{- $root := first . -}}
labels:
  app.kubernetes.io/name: {{ last . }}
  app.kubernetes.io/instance: {{ $root.Release.Name }}
  {{- with $root.Values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with $root.Values.podAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The fields that every pod has. */}}
{{- define "baton.pod" -}}
enableServiceLinks: false
securityContext:
  {{- include "baton.podSecurity" . | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end }}

{{/* The value `affinity`, with the term of `spread` added. */}}
{{- define "baton.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- if ne .Values.spread "none" }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "baton.selector" . | fromYaml)) }}
{{- $key := printf "%sDuringSchedulingIgnoredDuringExecution" .Values.spread }}
{{- $entry := ternary $term (dict "weight" 100 "podAffinityTerm" $term) (eq .Values.spread "required") }}
{{- $apart := $affinity.podAntiAffinity | default dict }}
{{- $_ := set $affinity "podAntiAffinity" (set $apart $key (append (get $apart $key | default list) $entry)) }}
{{- end }}
{{- with $affinity }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* A pod that runs `baton` as an admin. It gets no podAntiAffinity, since the nodes may occupy every machine. */}}
{{- define "baton.adminPod" -}}
{{ include "baton.pod" . }}
{{- with omit (.Values.affinity | default dict) "podAntiAffinity" }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- if or .Values.tokens.secretName .Values.tls.secretName }}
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

{{- define "baton.adminContainer" -}}
image: {{ include "baton.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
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
  {{- include "baton.containerSecurity" . | nindent 2 }}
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
{{- end }}
{{- end }}
