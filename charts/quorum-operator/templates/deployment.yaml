{{- include "quorum-operator.checkResources" (.Values.resources | default dict) }}
{{- $own := pick .Values "nodeSelector" "tolerations" "imagePullSecrets" "priorityClassName" "topologySpreadConstraints" }}
{{- $_ := set $own "labels" (mergeOverwrite (include "quorum-operator.labels" . | fromYaml) (.Values.podLabels | default dict)) }}
{{- $_ := set $own "annotations" .Values.podAnnotations }}
{{- if and (gt (int .Values.replicas) 1) (not .Values.topologySpreadConstraints) (not (.Values.podDefaults).topologySpreadConstraints) }}
{{- $_ := set $own "topologySpreadConstraints" (list (dict "topologyKey" "topology.kubernetes.io/zone" "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway")) }}
{{- end }}
{{- $pod := include "quorum-operator.pod" (dict "root" . "own" $own "selector" (include "quorum-operator.selector" . | fromYaml)) | fromJson -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorum-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "quorum-operator.selector" . | nindent 6 }}
  template:
    metadata:
      {{- toYaml $pod.metadata | nindent 6 }}
    spec:
      serviceAccountName: quorum-operator
      enableServiceLinks: false
      # On SIGTERM, the operator releases its Lease and lets running reconciles finish.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10000
        runAsGroup: 10000
        fsGroup: 10000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: {{ required "images.operator must be set to the operator's image, for example --set images.operator=<registry>/operator:<tag>@sha256:<digest>" .Values.images.operator | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: OPERATOR_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: OPERATOR_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: OPERATOR_SERVICE_ACCOUNT
              value: quorum-operator
            {{- /* With these variables, the operator detects at start-up that kustomize moved, renamed or relabelled it. */}}
            {{- if .Values.admissionPolicies.enabled }}
            - name: ADMISSION_NAMESPACE
              value: {{ .Release.Namespace | quote }}
            {{- end }}
            {{- range $variable, $field := dict "POD_SERVICE_ACCOUNT" "spec.serviceAccountName" "POD_NAME_LABEL" "metadata.labels['app.kubernetes.io/name']" "POD_COMPONENT_LABEL" "metadata.labels['app.kubernetes.io/component']" }}
            - name: {{ $variable }}
              valueFrom:
                fieldRef:
                  fieldPath: {{ $field }}
            {{- end }}
            {{- if (.Values.kustomize).checkImages }}
            - name: IMAGES_POD_TEMPLATE
              value: quorum-operator-images
            {{- end }}
            - name: SIDECAR_IMAGE
              value: {{ required "images.sidecar must be set to the sidecar's image, for example --set images.sidecar=<registry>/signer-sidecar:<tag>@sha256:<digest>" .Values.images.sidecar | quote }}
            {{- range $variable, $image := dict "DEFAULT_QUORUM_IMAGE" .Values.images.quorum "DEFAULT_TESSERA_IMAGE" .Values.images.tessera "DEFAULT_SOFTHSM_IMAGE" .Values.images.softhsm "DEFAULT_POSTGRES_IMAGE" .Values.images.postgres }}
            {{- if $image }}
            - name: {{ $variable }}
              value: {{ $image | quote }}
            {{- end }}
            {{- end }}
            {{- /* The image's heap of 256 MiB suits the default limit. A higher limit gives the heap two thirds. */}}
            {{- $heap := divf (include "quorum-operator.amount" ((.Values.resources).limits).memory | float64) 1572864 | int }}
            {{- if gt $heap 256 }}
            - name: NODE_OPTIONS
              value: --max-semi-space-size=8 --max-old-space-size={{ $heap }} --v8-pool-size=1
            {{- end }}
            - name: LEADER_ELECTION
              value: "true"
            - name: LOG_LEVEL
              value: {{ .Values.logLevel }}
            - name: TRUST_SPREAD_SECONDS
              value: {{ dig "trustSpreadSeconds" 600 (.Values.certificates | default dict) | int | quote }}
            {{- with (.Values.monitoring).namespace }}
            - name: MONITORING_NAMESPACE
              value: {{ . | quote }}
            {{- end }}
            {{- range $variable, $place := dict "CHECKLIST_SENSORS" ((.Values.checklist | default dict).sensors | default dict) "CHECKLIST_COLLECTORS" ((.Values.checklist | default dict).collectors | default dict) }}
            {{- if $place.namespace }}
            - name: {{ $variable }}
              value: {{ printf "%s/%s" $place.namespace $place.labelSelector | quote }}
            {{- end }}
            {{- end }}
            {{- /* The kubelet expands $(NAME) and $$ in values; the JSON escape keeps them literal. */}}
            {{- range $variable, $value := dict "POD_DEFAULTS" (include "quorum-operator.podDefaults" . | fromJson) "DNS_RULES" (include "quorum-operator.ranges" .Values.networkPolicy.dns | fromJsonArray) "ISSUER_HOSTS" (.Values.issuerKeys).allowedHosts }}
            {{- if $value }}
            - name: {{ $variable }}
              value: {{ toJson $value | replace "$" "\\u0024" | quote }}
            {{- end }}
            {{- end }}
            {{- range $variable, $value := dict "HTTPS_PROXY" (.Values.issuerKeys).httpsProxy "NO_PROXY" (.Values.issuerKeys).noProxy }}
            {{- if $value }}
            - name: {{ $variable }}
              value: {{ $value | quote }}
            {{- end }}
            {{- end }}
            {{- with .Values.clusterDomain }}
            - name: CLUSTER_DOMAIN
              value: {{ . | quote }}
            {{- end }}
            {{- if (.Values.openshift).enabled }}
            - name: OPENSHIFT
              value: "true"
            {{- end }}
            {{- if .Values.podDisruptionBudget.omitZero }}
            - name: OMIT_ZERO_BUDGETS
              value: "true"
            {{- end }}
            {{- $exceptions := omit (.Values.admissionPolicies.nodesProxy | default dict) "enabled" }}
            {{- if values $exceptions | compact }}
            - name: NODES_PROXY_EXCEPTIONS
              value: {{ toJson $exceptions | replace "$" "\\u0024" | quote }}
            {{- end }}
            - name: METRICS_PORT
              value: "9402"
            - name: HEALTH_PORT
              value: "9403"
          ports:
            - name: metrics
              containerPort: 9402
            - name: health
              containerPort: 9403
          {{- /* On a saturated host the operator gets only its CPU request, and may need minutes to start. */}}
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            {{- /* Also ten minutes with the six failures, because a kubelet can skip the startup probe after a restart. */}}
            initialDelaySeconds: 550
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 16Mi
      {{- with $pod.spec }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "quorum-operator.selector" . | nindent 20 }}
        {{- end }}
