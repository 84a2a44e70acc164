{{- /* Configuration for the platform's log collector; the chart does not run one. Delivery is at least once, with a disk buffer. */ -}}
{{- $collector := (.Values.logging | default dict).collector | default dict }}
{{- if $collector.kind }}
{{- if and (has $collector.sink (list "loki" "elasticsearch")) (not $collector.endpoint) }}
{{- fail (printf "logging.collector.endpoint must be set to the URL of %s" $collector.sink) }}
{{- end }}
{{- if and (eq $collector.sink "s3") (not $collector.bucket) }}
{{- fail "logging.collector.bucket must be set to the bucket that receives the logs" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorum-collector
  namespace: {{ $collector.namespace | default .Release.Namespace }}
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
data:
{{- if eq $collector.kind "Vector" }}
  vector.yaml: |
    data_dir: {{ $collector.bufferDirectory }}
    # Advance the read checkpoint only after the sink has accepted a line.
    acknowledgements:
      enabled: true
    sources:
      pods:
        type: kubernetes_logs
        extra_label_selector: app.kubernetes.io/managed-by=quorum-operator
      operator:
        type: kubernetes_logs
        extra_label_selector: app.kubernetes.io/name=quorum-operator
    transforms:
      named:
        type: remap
        inputs: [pods, operator]
        source: |
          {{- .Files.Get "files/collector/named.vrl" | nindent 10 }}
    sinks:
      out:
        inputs: [named]
        {{- if eq $collector.sink "loki" }}
        type: loki
        endpoint: {{ $collector.endpoint | quote }}
        encoding: {codec: text}
        out_of_order_action: accept
        labels:
          {{- range $label := list "consortium" "organization" "member" "container" "program" "level" }}
          {{ $label }}: '{{ printf "{{ %s }}" $label }}'
          {{- end }}
        {{- else if eq $collector.sink "elasticsearch" }}
        type: elasticsearch
        endpoints: [{{ $collector.endpoint | quote }}]
        mode: data_stream
        data_stream: {type: logs, dataset: quorum, namespace: default}
        {{- else if eq $collector.sink "s3" }}
        type: aws_s3
        bucket: {{ $collector.bucket | quote }}
        region: {{ $collector.region | quote }}
        {{- with $collector.endpoint }}
        endpoint: {{ . | quote }}
        {{- end }}
        key_prefix: 'quorum/{{ "{{ organization }}/{{ member }}/{{ container }}" }}/%Y-%m-%d/'
        compression: gzip
        framing: {method: newline_delimited}
        encoding: {codec: json}
        {{- else }}
        type: file
        path: '{{ $collector.directory }}/{{ "{{ organization }}/{{ member }}/{{ container }}" }}/%Y-%m-%d.log'
        encoding: {codec: text}
        {{- end }}
        {{- if ne $collector.sink "file" }}
        buffer:
          type: disk
          max_size: {{ int64 $collector.bufferBytes }}
          # Apply backpressure. Unread lines stay in the container's log files.
          when_full: block
        {{- end }}
{{- else if eq $collector.kind "OpenTelemetry" }}
  otelcol.yaml: |
    extensions:
      file_storage:
        directory: {{ $collector.bufferDirectory }}
        create_directory: true
        fsync: true
    receivers:
      file_log:
        # Also read files that the kubelet rotated, one at a time and oldest first.
        include: [/var/log/pods/*/*/*.log, '/var/log/pods/*/*/*.log.????????-??????']
        ordering_criteria:
          regex: '\.(?P<turn>log|[0-9]+-[0-9]+)$'
          sort_by: [{sort_type: alphabetical, regex_key: turn, ascending: true}]
          top_n: 1000000
        max_concurrent_files: 2
        poll_interval: 500ms
        start_at: beginning
        include_file_path: true
        preserve_leading_whitespaces: true
        preserve_trailing_whitespaces: true
        storage: file_storage
        retry_on_failure: {enabled: true, max_elapsed_time: 0}
        operators: [{type: container}]
    processors:
      k8s_attributes:
        filter: {node_from_env_var: KUBE_NODE_NAME}
        wait_for_metadata: true
        pod_association:
          - sources:
              - {from: resource_attribute, name: k8s.namespace.name}
              - {from: resource_attribute, name: k8s.pod.name}
        extract:
          metadata: [k8s.namespace.name, k8s.pod.name, k8s.node.name]
          labels:
            - {tag_name: manager, key: app.kubernetes.io/managed-by}
            - {tag_name: name, key: app.kubernetes.io/name}
            - {tag_name: consortium, key: quorum-operator.io/consortium}
            - {tag_name: organization, key: quorum-operator.io/organization}
            - {tag_name: member, key: app.kubernetes.io/instance}
      # Keep the logs of the operator and its workloads, and of pods whose labels are not known yet.
      filter:
        log_conditions:
          - resource.attributes["k8s.node.name"] != nil and resource.attributes["manager"] != "quorum-operator" and resource.attributes["name"] != "quorum-operator"
      transform:
        # A line without JSON or a timestamp is not an error.
        error_mode: silent
        log_statements:
          {{- .Files.Get "files/collector/named.yaml" | nindent 10 }}
      {{- if eq $collector.sink "loki" }}
      # Loki derives streams from resource attributes. Other sinks are not grouped, to keep the hash chain's order.
      groupbyattrs:
        keys: [program, level]
      {{- end }}
    exporters:
      {{- if eq $collector.sink "loki" }}
      otlp_http:
        endpoint: {{ printf "%s/otlp" (trimSuffix "/" $collector.endpoint) | quote }}
        retry_on_failure: {max_elapsed_time: 0}
      {{- else if eq $collector.sink "elasticsearch" }}
      elasticsearch:
        endpoints: [{{ $collector.endpoint | quote }}]
        logs_index: logs-quorum.otel-default
        retry: {max_retries: 2147483647}
      {{- else if eq $collector.sink "s3" }}
      awss3:
        s3uploader:
          s3_bucket: {{ $collector.bucket | quote }}
          region: {{ $collector.region | quote }}
          {{- with $collector.endpoint }}
          endpoint: {{ . | quote }}
          s3_force_path_style: true
          {{- end }}
          s3_prefix: quorum
          s3_partition_format: '%Y-%m-%d'
          unique_key_func_name: uuidv7
          compression: gzip
        retry_on_failure: {enabled: true, max_elapsed_time: 0}
      {{- else }}
      file:
        path: {{ $collector.directory }}/${env:KUBE_NODE_NAME}.json
        create_directory: true
        # Without rotation, lines are buffered in memory for a second. All rotated files are kept.
        rotation: {max_megabytes: 100, max_backups: 0}
      {{- end }}
      {{- if ne $collector.sink "file" }}
        sending_queue:
          enabled: true
          storage: file_storage
          sizer: bytes
          queue_size: {{ int64 $collector.bufferBytes }}
          # Apply backpressure. Unread lines stay in the container's log files.
          block_on_overflow: true
          batch: {flush_timeout: {{ ternary "60s" "1s" (eq $collector.sink "s3") }}, min_size: 1000000, max_size: 4000000}
      {{- end }}
    service:
      extensions: [file_storage]
      pipelines:
        logs:
          receivers: [file_log]
          processors: [k8s_attributes, filter, transform{{ if eq $collector.sink "loki" }}, groupbyattrs{{ end }}]
          exporters: [{{ get (dict "loki" "otlp_http" "s3" "awss3") $collector.sink | default $collector.sink }}]
{{- else }}
  fluent-bit.yaml: |
    service:
      flush: 1
      storage.path: {{ $collector.bufferDirectory }}
      storage.sync: full
      storage.checksum: on
      storage.max_chunks_up: 64
    pipeline:
      inputs:
        - name: tail
          path: /var/log/containers/*.log
          multiline.parser: cri
          tag: kube.*
          db: {{ $collector.bufferDirectory }}/tail.db
          db.sync: full
          buffer_max_size: 2M
          storage.type: filesystem
          storage.pause_on_chunks_overlimit: on
      filters:
        - name: kubernetes
          match: kube.*
          labels: on
          annotations: off
          merge_log: off
          keep_log: on
        - name: lua
          match: kube.*
          call: named
          code: |
            {{- .Files.Get "files/collector/named.lua" | nindent 12 }}
      outputs:
        {{- if eq $collector.sink "loki" }}
        {{- $url := urlParse $collector.endpoint }}
        - name: loki
          match: kube.*
          host: {{ (splitList ":" $url.host) | first | quote }}
          port: {{ (splitList ":" $url.host) | rest | first | default (ternary "443" "80" (eq $url.scheme "https")) }}
          tls: {{ ternary "on" "off" (eq $url.scheme "https") }}
          label_keys: $consortium,$organization,$member,$container,$program,$level
          drop_single_key: raw
          remove_keys: consortium,organization,member,container,program,level
        {{- else if eq $collector.sink "elasticsearch" }}
        {{- $url := urlParse $collector.endpoint }}
        - name: es
          match: kube.*
          host: {{ (splitList ":" $url.host) | first | quote }}
          port: {{ (splitList ":" $url.host) | rest | first | default "9200" }}
          tls: {{ ternary "on" "off" (eq $url.scheme "https") }}
          logstash_format: on
          logstash_prefix: quorum
          suppress_type_name: on
        {{- else if eq $collector.sink "s3" }}
        - name: s3
          match: kube.*
          bucket: {{ $collector.bucket | quote }}
          region: {{ $collector.region | quote }}
          {{- with $collector.endpoint }}
          endpoint: {{ . | quote }}
          {{- end }}
          store_dir: {{ $collector.bufferDirectory }}/s3
          s3_key_format: /quorum/$TAG/%Y-%m-%d/%H%M%S-$UUID.log
          compression: gzip
        {{- else }}
        - name: file
          match: kube.*
          path: {{ $collector.directory }}
          mkdir: on
          format: plain
        {{- end }}
          retry_limit: no_limits
          storage.total_limit_size: {{ printf "%dM" (div (int64 $collector.bufferBytes) 1048576) }}
{{- end }}
{{- end }}
