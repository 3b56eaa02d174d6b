{{/* The release's name, with "baton" in it. */}}
{{- define "baton.name" -}}
{{- if contains "baton" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}{{ else }}{{ printf "%s-baton" (.Release.Name | trunc 34 | trimSuffix "-") }}{{ end }}
{{- end }}

{{- define "baton.selector" -}}
app.kubernetes.io/name: baton
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "baton.labels" -}}
{{ include "baton.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "baton.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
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
runAsUser: 7420
runAsGroup: 7420
fsGroup: 7420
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
