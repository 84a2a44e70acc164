apiVersion: v1
kind: Service
metadata:
  name: alpha-tessera
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: tessera
    app.kubernetes.io/instance: alpha-tessera
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: tessera
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/scheme: https
    prometheus.io/port: "9443"
    prometheus.io/path: /metrics
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: TesseraNode
      name: alpha-tessera
      uid: uid-tessera
      controller: true
      blockOwnerDeletion: true
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/instance: alpha-tessera
    quorum-operator.io/component: tessera
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
  ports:
    - name: p2p
      port: 9000
      targetPort: 9000
      protocol: TCP
    - name: q2t
      port: 9101
      targetPort: 9101
      protocol: TCP
    - name: ops
      port: 9443
      targetPort: 9443
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: alpha-tessera
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: tessera
    app.kubernetes.io/instance: alpha-tessera
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: tessera
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: TesseraNode
      name: alpha-tessera
      uid: uid-tessera
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: alpha-tessera
      quorum-operator.io/component: tessera
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              quorum-operator.io/consortium: demo
          podSelector:
            matchLabels:
              quorum-operator.io/component: tessera
              quorum-operator.io/consortium: demo
      ports:
        - port: 9000
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              quorum-operator.io/component: node
              quorum-operator.io/organization: alpha
      ports:
        - port: 9101
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: quorum-operator
          podSelector:
            matchLabels:
              app.kubernetes.io/name: quorum-operator
              app.kubernetes.io/component: operator
        - podSelector:
            matchLabels:
              quorum-operator.io/component: backup
              quorum-operator.io/organization: alpha
      ports:
        - port: 9443
          protocol: TCP
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              quorum-operator.io/consortium: demo
          podSelector:
            matchLabels:
              quorum-operator.io/component: tessera
              quorum-operator.io/consortium: demo
      ports:
        - port: 9000
          protocol: TCP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: alpha-tessera
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: tessera
    app.kubernetes.io/instance: alpha-tessera
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: tessera
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: TesseraNode
      name: alpha-tessera
      uid: uid-tessera
      controller: true
      blockOwnerDeletion: true
spec:
  maxUnavailable: 0
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-tessera
      quorum-operator.io/component: tessera
---
apiVersion: v1
kind: Secret
metadata:
  name: alpha-tessera-config-52329b28
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: tessera
    app.kubernetes.io/instance: alpha-tessera
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: tessera
    quorum-operator.io/config: tessera
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: TesseraNode
      name: alpha-tessera
      uid: uid-tessera
      controller: true
      blockOwnerDeletion: true
type: Opaque
immutable: true
decoded:
  config.json:
    alwaysSendTo: []
    disablePeerDiscovery: true
    features:
      enableMultiplePrivateStates: false
      enablePrivacyEnhancements: false
      enableRemoteKeyValidation: true
    jdbc:
      autoCreateTables: true
      password: ""
      url: jdbc:h2:/data/tessera;MODE=Oracle;TRACE_LEVEL_SYSTEM_OUT=0
      username: sa
    keys:
      keyData:
        - privateKeyPath: /run/tessera-keys/default.key
          publicKeyPath: /run/tessera-keys/default.pub
    peer:
      - url: https://bravo-tessera.demo-bravo.svc.cluster.local:9000/
    serverConfigs:
      - app: P2P
        bindingAddress: https://0.0.0.0:9000
        communicationType: REST
        properties:
          partyInfoInterval: "10000"
        serverAddress: https://alpha-tessera.demo-alpha.svc.cluster.local:9000
        sslConfig:
          clientTlsCertificatePath: /tls/tls.crt
          clientTlsKeyPath: /tls/tls.key
          clientTrustMode: CA
          clientTrustStore: /config/members.jks
          serverTlsCertificatePath: /tls/tls.crt
          serverTlsKeyPath: /tls/tls.key
          serverTrustMode: CA
          serverTrustStore: /config/members.jks
          sslConfigType: SERVER_AND_CLIENT
          tls: STRICT
      - app: Q2T
        communicationType: REST
        serverAddress: unix:/run/third-party/q2t.sock
      - app: ThirdParty
        communicationType: REST
        serverAddress: unix:/run/third-party/tessera.sock
    useWhiteList: false
  companion.json:
    databaseDirectory: /data
    evidence:
      processes:
        - container: tessera
          uid: 10002
        - command: main.mjs
          container: companion
          uid: 10003
    listen:
      ops:
        port: 9443
      probes:
        port: 8080
    membersCaFiles:
      - /etc/quorum/members-ca/ca.crt
    node:
      consortium: demo
      name: alpha-tessera
      namespace: demo-alpha
      organization: alpha
    peers:
      - name: bravo/bravo-tessera
        url: https://bravo-tessera.demo-bravo.svc.cluster.local:9000/
    q2tRelay:
      expectedFile: /etc/quorum/database/database.json
      forgottenKeys: []
      listen:
        port: 9101
      nodesCa: NODES
      socket: /run/third-party/q2t.sock
    tessera:
      p2p: https://127.0.0.1:9000
      publicKeys:
        - BULeR8JyUWhiuuCMU/HLA0Q5pzkYT+cHII3ZKBey3Bo=
      thirdParty: /run/third-party/tessera.sock
    tls:
      certFile: /etc/quorum/tls/tls.crt
      keyFile: /etc/quorum/tls/tls.key
      operatorCaFile: /etc/quorum/operator-ca/ca.crt
      organizationCaFile: /etc/quorum/organization-ca/ca.crt
  keys.json:
    credentials:
      configFile: /run/tessera-keys/config.json
      masterSecretFile: /run/tessera-keys/master-secret
      passwordFile: /etc/quorum/database-password/password
      templateFile: /etc/quorum/tessera-keys/config.json
    database:
      expectedFile: /etc/quorum/database/database.json
      place:
        directory: /data
    directory: /run/tessera-keys
    keys:
      - name: default
        privateKeyFile: /etc/quorum/keys/default/privateKey
        publicKey: BULeR8JyUWhiuuCMU/HLA0Q5pzkYT+cHII3ZKBey3Bo=
        source: secretRef
    node:
      consortium: demo
      name: alpha-tessera
      namespace: demo-alpha
      organization: alpha
    tls:
      certFile: /etc/quorum/tls/tls.crt
      keyFile: /etc/quorum/tls/tls.key
      organizationCaFile: /etc/quorum/organization-ca/ca.crt
  nodes-ca.crt: NODES
  members.jks: "����\0\0\0\x02\0\0\0\x02\0\0\0\x02\0\x04ca-0\0\0\0\0\0\0\0\0\0\x05X.509\0\0\0\x03\0��\0\0\0\x02\0\x04ca-1\0\0\0\0\0\0\0\0\0\x05X.509\0\0\0\x03\x05\x10\x15�_ЙO_\"\x05�R@\x01�\\K�7\bf�"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alpha-tessera
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: tessera
    app.kubernetes.io/instance: alpha-tessera
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: tessera
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: TesseraNode
      name: alpha-tessera
      uid: uid-tessera
      controller: true
      blockOwnerDeletion: true
spec:
  replicas: 1
  serviceName: alpha-tessera
  podManagementPolicy: Parallel
  revisionHistoryLimit: 1
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-tessera
      quorum-operator.io/component: tessera
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: quorum-operator
        app.kubernetes.io/name: tessera
        app.kubernetes.io/instance: alpha-tessera
        quorum-operator.io/consortium: demo
        quorum-operator.io/organization: alpha
        quorum-operator.io/component: tessera
      annotations:
        quorum-operator.io/certificate-sha256: ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff
        quorum-operator.io/trusts: 411d27cc0e123f0b-d2efaa87e739c304
        quorum-operator.io/payload-keys: BULeR8JyUWhiuuCMU/HLA0Q5pzkYT+cHII3ZKBey3Bo=
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        fsGroup: 10002
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      initContainers:
        - name: keys
          image: quorum-operator.local/signer-sidecar:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && exec /usr/local/bin/node "$@"
            - /usr/local/bin/node
          args:
            - /app/main.mjs
            - tessera-keys
            - --config
            - /etc/quorum/tessera-keys/keys.json
          securityContext:
            runAsNonRoot: true
            runAsUser: 10003
            runAsGroup: 10003
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: keys-config
              mountPath: /etc/quorum/tessera-keys
              readOnly: true
            - name: tls
              mountPath: /etc/quorum/tls
              readOnly: true
            - name: organization-ca
              mountPath: /etc/quorum/organization-ca
              readOnly: true
            - name: key-default
              mountPath: /etc/quorum/keys/default
              readOnly: true
            - name: database-password
              mountPath: /etc/quorum/database-password
              readOnly: true
            - name: database-record
              mountPath: /etc/quorum/database
              readOnly: true
            - name: data
              mountPath: /data
              readOnly: true
            - name: key-files
              mountPath: /run/tessera-keys
            - name: keys-tmp
              mountPath: /tmp
        - name: companion
          image: quorum-operator.local/signer-sidecar:1
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && exec /usr/local/bin/node "$@"
            - /usr/local/bin/node
          args:
            - /app/main.mjs
            - companion
            - --config
            - /etc/quorum/companion/companion.json
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            runAsNonRoot: true
            runAsUser: 10003
            runAsGroup: 10003
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          resources:
            requests:
              cpu: 50m
              memory: 160Mi
            limits:
              memory: 384Mi
          ports:
            - name: ops
              containerPort: 9443
              protocol: TCP
            - name: probes
              containerPort: 8080
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8080
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          livenessProbe:
            httpGet:
              path: /livez
              port: 8080
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          volumeMounts:
            - name: companion-config
              mountPath: /etc/quorum/companion
              readOnly: true
            - name: tls
              mountPath: /etc/quorum/tls
              readOnly: true
            - name: operator-ca
              mountPath: /etc/quorum/operator-ca
              readOnly: true
            - name: organization-ca
              mountPath: /etc/quorum/organization-ca
              readOnly: true
            - name: members-ca
              mountPath: /etc/quorum/members-ca
              readOnly: true
            - name: third-party
              mountPath: /run/third-party
              readOnly: true
            - name: database-record
              mountPath: /etc/quorum/database
              readOnly: true
            - name: data
              mountPath: /data
              readOnly: true
            - name: companion-tmp
              mountPath: /tmp
      containers:
        - name: tessera
          image: quorum-operator.local/tessera:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS && umask 007 && rm -f /run/third-party/tessera.sock && rm -f /run/third-party/q2t.sock && exec /tessera/bin/tessera "$@"
            - /tessera/bin/tessera
          args:
            - -configfile
            - /run/tessera-keys/config.json
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: JAVA_OPTS
              value: -XX:-CreateCoredumpOnCrash -XX:+UnlockDiagnosticVMOptions -XX:-DumpPrivateMappingsInCore -XX:-DumpSharedMappingsInCore -XX:-HeapDumpOnOutOfMemoryError -XX:+ExitOnOutOfMemoryError -XX:+DisableAttachMechanism -XX:-UsePerfData -XX:ErrorFile=/dev/null -Xms12m -Xmx460m -XX:+UseSerialGC
            - name: TESSERA_SERVER_TRUSTSTORE_PWD
              value: certificates
            - name: TESSERA_CLIENT_TRUSTSTORE_PWD
              value: certificates
            - name: TESSERA_CONFIG_SECRET
              value: /run/tessera-keys/master-secret
          securityContext:
            runAsNonRoot: true
            runAsUser: 10002
            runAsGroup: 10002
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
            limits:
              memory: 768Mi
          ports:
            - name: p2p
              containerPort: 9000
              protocol: TCP
            - name: q2t
              containerPort: 9101
              protocol: TCP
          startupProbe:
            httpGet:
              path: /livez/tessera
              port: 8080
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 180
          livenessProbe:
            httpGet:
              path: /livez/tessera
              port: 8080
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
            initialDelaySeconds: 130
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8080
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          volumeMounts:
            - name: config
              mountPath: /config
              readOnly: true
            - name: tls
              mountPath: /tls
              readOnly: true
            - name: key-files
              mountPath: /run/tessera-keys
              readOnly: true
            - name: third-party
              mountPath: /run/third-party
            - name: data
              mountPath: /data
            - name: tessera-tmp
              mountPath: /tmp
      volumes:
        - name: config
          secret:
            secretName: alpha-tessera-config-52329b28
            defaultMode: 288
            items:
              - key: config.json
                path: config.json
              - key: members.jks
                path: members.jks
              - key: nodes-ca.crt
                path: nodes-ca.crt
        - name: tls
          secret:
            secretName: alpha-tessera-tls
            defaultMode: 288
        - name: keys-config
          secret:
            secretName: alpha-tessera-config-52329b28
            defaultMode: 288
            items:
              - key: keys.json
                path: keys.json
              - key: config.json
                path: config.json
        - name: key-default
          secret:
            secretName: alpha-tessera-key
            defaultMode: 288
            items:
              - key: privateKey
                path: privateKey
        - name: database-password
          secret:
            secretName: alpha-tessera-database
            defaultMode: 288
            items:
              - key: password
                path: password
        - name: key-files
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: third-party
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: keys-tmp
          emptyDir:
            sizeLimit: 16Mi
        - name: tessera-tmp
          emptyDir:
            sizeLimit: 256Mi
        - name: companion-config
          secret:
            secretName: alpha-tessera-config-52329b28
            defaultMode: 288
            items:
              - key: companion.json
                path: companion.json
        - name: operator-ca
          configMap:
            name: operator-ca
            defaultMode: 292
        - name: organization-ca
          configMap:
            name: organization-ca
            defaultMode: 292
        - name: members-ca
          configMap:
            name: members-ca
            defaultMode: 292
        - name: database-record
          configMap:
            name: alpha-tessera-tesseranode-used-keys
            defaultMode: 292
        - name: companion-tmp
          emptyDir:
            sizeLimit: 64Mi
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/managed-by: quorum-operator
          app.kubernetes.io/name: tessera
          app.kubernetes.io/instance: alpha-tessera
          quorum-operator.io/consortium: demo
          quorum-operator.io/organization: alpha
          quorum-operator.io/component: tessera
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 5Gi
