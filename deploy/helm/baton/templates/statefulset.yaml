{{- include "baton.check" . }}
{{- if include "baton.hasServer" . }}
{{- $name := include "baton.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "baton.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-peers
  # A node is ready when it knows a leader, and there is none before most nodes are up: one after the other they would never start.
  # Updates go one by one all the same, each when the one before is ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Said, since without it a pod that is deleted during an update comes back as the old one.
    rollingUpdate:
      partition: 0
  minReadySeconds: 5
  revisionHistoryLimit: 5
  persistentVolumeClaimRetentionPolicy:
    whenScaled: {{ .Values.storage.whenScaled }}
    whenDeleted: {{ .Values.storage.whenDeleted }}
  selector:
    matchLabels:
      {{- include "baton.selector" . | nindent 6 }}
  template:
    metadata:
      {{- include "baton.podMetadata" (list . "baton") | nindent 6 }}
    spec:
      {{- if include "baton.syncsMembership" . }}
      serviceAccountName: {{ $name }}-membership
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      {{- include "baton.pod" . | nindent 6 }}
      # batond stops in less than 5 s. The rest is for a surplus node to leave the cluster.
      terminationGracePeriodSeconds: 60
      containers:
        - name: batond
          image: {{ include "baton.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if .Values.maintenance }}
          command: [/bin/sh, -c, "trap exit TERM; while :; do sleep 1; done"]
          {{- else }}
          # The first ones found the cluster together, and come back as new members when their volume was lost; the others join.
          # The data of a removed member is discarded, unless the member was removed while in this pod: that removal must last.
          # A member that was removed while down finds out only after it starts, so a pod adopts existing data once it is ready.
          command:
            - /bin/sh
            - -c
            - |
              case ${BATON_NODE##*-} in
              {{ range $i := until (int .Values.founders) }}{{ if $i }} | {{ end }}{{ $i }}{{ end }}) exec batond --cluster "$FOUNDERS" --rejoin "$BATON_ENDPOINT" ;;
              esac
              if [ -d "$BATON_DATA_DIR" ] && [ "$(cat /var/lib/baton/pod-uid 2>/dev/null)" != "$POD_UID" ]; then
                  case $(batond inspect "$BATON_DATA_DIR" 2>/dev/null) in
                  *'was removed from its cluster'*) rm -rf "$BATON_DATA_DIR" ;;
                  esac
              fi
              if [ -d "$BATON_DATA_DIR" ]; then
                  (until batond health >/dev/null 2>&1; do sleep 1; done; echo "$POD_UID" >/var/lib/baton/pod-uid) &
              else
                  echo "$POD_UID" >/var/lib/baton/pod-uid
              fi
              exec batond --cluster "$BATON_NODE=$BATON_NODE.$DOMAIN" --join "$BATON_ENDPOINT"
          {{- end }}
          env:
            - name: BATON_NODE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            - name: DOMAIN
              value: {{ include "baton.domain" . }}
            - name: FOUNDERS
              value: {{ include "baton.founders" . }}
            # For who comes back or joins, and for `baton` in this container.
            - name: BATON_ENDPOINT
              value: {{ include "baton.url" . }}
            # A new volume may have a lost+found.
            - name: BATON_DATA_DIR
              value: /var/lib/baton/data
            {{- if .Values.clusterKey.secretName }}
            - name: BATON_CLUSTER_KEY_FILE
              value: /etc/baton/key/cluster-key
            {{- end }}
            {{- if .Values.tokens.secretName }}
            - name: BATON_TOKENS
              value: /etc/baton/tokens/tokens
            - name: BATON_JOIN_TOKEN_FILE
              value: /etc/baton/tokens/admin
            - name: BATON_TOKEN_FILE
              value: /etc/baton/tokens/admin
            {{- end }}
            {{- if .Values.tls.secretName }}
            - name: BATON_TLS_CERT
              value: /etc/baton/tls/tls.crt
            - name: BATON_TLS_KEY
              value: /etc/baton/tls/tls.key
            - name: {{ ternary "BATON_TLS_CA" "BATON_JOIN_CA" .Values.tls.betweenNodes }}
              value: /etc/baton/tls/ca.crt
            - name: BATON_CA_FILE
              value: /etc/baton/tls/ca.crt
            {{- end }}
            {{- if .Values.insecure }}
            - name: BATON_INSECURE
              value: "1"
            {{- end }}
            {{- range $key, $value := .Values.settings }}
            - name: {{ $key }}
              value: {{ include "baton.envValue" $value }}
            {{- end }}
          ports:
            - name: http
              containerPort: 7420
            - name: raft
              containerPort: 7421
          {{- if not .Values.maintenance }}
          # A node that joins opens its port when it has been taken in, which may wait for others.
          startupProbe:
            httpGet:
              path: /health/live
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls.secretName "") }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /health/live
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls.secretName "") }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/ready
              port: http
              scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls.secretName "") }}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          # Until everybody has heard that it isn't among the service's addresses any more. A surplus node then leaves the cluster.
          lifecycle:
            preStop:
              exec:
                {{- if include "baton.syncsMembership" . }}
                command: [/bin/sh, -c, 'sleep 3; exec baton member sync {{ $name }} --stopping "$BATON_NODE"']
                {{- else }}
                command: [/bin/sleep, "3"]
                {{- end }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "baton.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/baton
            {{- if .Values.clusterKey.secretName }}
            - name: key
              mountPath: /etc/baton/key
              readOnly: true
            {{- end }}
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
      {{- if or .Values.clusterKey.secretName .Values.tokens.secretName .Values.tls.secretName }}
      # Open to the process's group, and to nobody else.
      volumes:
        {{- with .Values.clusterKey.secretName }}
        - name: key
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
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
        {{- end }}
      {{- end }}
      {{- with include "baton.affinity" . }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- if .Values.zoneKey }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.zoneKey }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "baton.selector" . | nindent 14 }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "baton.selector" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
{{- end }}
