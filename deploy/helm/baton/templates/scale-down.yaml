{{- if include "baton.hasServer" . }}
{{- /* Removes the surplus members before an upgrade changes anything, also without `syncMembership`. */ -}}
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
      {{- include "baton.podMetadata" (list . "baton-scale-down") | nindent 6 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "baton.adminPod" . | nindent 6 }}
      containers:
        - name: remove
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
          {{- include "baton.adminContainer" . | nindent 10 }}
{{- end }}
{{- end }}
