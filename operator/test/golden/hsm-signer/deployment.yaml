apiVersion: v1
kind: Service
metadata:
  name: alpha-signer
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer-token
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector:
    quorum-operator.io/signer: alpha-signer
  ports:
    - name: door
      port: 8443
      targetPort: 8443
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: alpha-signer
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: alpha-signer
      quorum-operator.io/component: signer
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: quorum-clients
      ports:
        - port: 8443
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
              quorum-operator.io/component: tessera
              quorum-operator.io/organization: alpha
        - podSelector:
            matchLabels:
              quorum-operator.io/component: backup
              quorum-operator.io/organization: alpha
      ports:
        - port: 9443
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              quorum-operator.io/component: node
              quorum-operator.io/organization: alpha
      ports:
        - port: 8443
          protocol: TCP
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: alpha-signer
              quorum-operator.io/component: postgres
      ports:
        - port: 5432
          protocol: TCP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: alpha-signer
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-signer
      quorum-operator.io/component: signer
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alpha-signer-doors
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
data:
  doors.json:
    doors:
      - name: alpha-member
        tessera: alpha-tessera
        url: https://alpha-member.demo-alpha.svc:8443
      - name: alpha-validator
        url: https://alpha-validator.demo-alpha.svc:8443
  members.json:
    members:
      - address: "0x7564105e977516c53be337314c7e53838967bdac"
        id: 2c0b7cf95324a07d05398b240174dc0c2be444d96b159aa6c7f7b1e668680991ae31a9c671a36543f46cea8fce6984608aa316aa0472a7eed08847440218cb2f
        node: delta-validator
        organization: delta
        role: Validator
        validator: true
      - address: "0x5cbdd86a2fa8dc4bddd8a8f69dba48572eec07fb"
        id: 3c72addb4fdf09af94f0c94d7fe92a386a7e70cf8a1d85916386bb2535c7b1b13b306b0fe085665d8fc1b28ae1676cd3ad6e08eaeda225fe38d0da4de55703e0
        node: charlie-validator
        organization: charlie
        role: Validator
        validator: true
      - address: "0x1563915e194d8cfba1943570603f7606a3115508"
        id: 466d7fcae563e5cb09a0d1870bb580344804617879a14949cf22285f1bae3f276728176c3c6431f8eeda4538dc37c865e2784f3a9e77d044f33e407797e1278a
        node: bravo-validator
        organization: bravo
        role: Validator
        validator: true
      - address: "0x19e7e376e7c213b7e7e7e46cc70a5dd086daff2a"
        id: 4f355bdcb7cc0af728ef3cceb9615d90684bb5b2ca5f859ab0f0b704075871aa385b6b1b8ead809ca67454d9683fcf2ba03456d6fe2c4abe2b07f0fbdbb2f1c1
        node: alpha-validator
        organization: alpha
        role: Validator
        validator: true
---
apiVersion: v1
kind: Secret
metadata:
  name: alpha-signer-door-3d42709d
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer
    quorum-operator.io/config: door
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
type: Opaque
immutable: true
decoded:
  door.json:
    chain:
      chainId: 83210
      configHash: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
      genesisSha256: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    cors:
      origins: []
    doorsFile: /etc/quorum/doors/doors.json
    evidence:
      processes:
        - command: main.mjs
          container: door
          uid: 10003
    ledger:
      maxBytes: 536870912
      membersFile: /etc/quorum/doors/members.json
      retentionDays: 400
    limits:
      burst: 400
      concurrency: 256
      maxBatch: 100
      maxBodyBytes: 5242880
      requestsPerSecond: 200
    listen:
      door:
        port: 8443
      ops:
        port: 9443
      probes:
        port: 8080
    logging:
      level: info
    node:
      consortium: demo
      name: alpha-signer
      namespace: demo-alpha
      organization: alpha
      role: Signer
    signer:
      accounts:
        - address: "0x00000000000000000000000000000000000000A1"
          keyId: 0123456789abcdef
          name: default
      database:
        caFile: /etc/quorum/organization-ca/ca.crt
        certFile: /etc/quorum/database-tls/tls.crt
        database: signer
        host: alpha-signer-postgres.demo-alpha.svc
        keyFile: /etc/quorum/database-tls/tls.key
        kind: postgres
        port: 5432
        user: signer
      hsm:
        modulePath: /etc/quorum/hsm/libsofthsm2.so
        sessions: 8
        signTimeoutMs: 5000
        softhsm:
          archiveFile: /etc/quorum/token/token.tar.gz
          directory: /run/softhsm/account
        tokenLabel: alpha-signer
        tokenSerial: 00112233aabbccdd
      name: alpha-signer
      policiesFile: /etc/quorum/policies/policies.json
      sessions:
        defaultSeconds: 900
        maxSeconds: 43200
    tls:
      certFile: /etc/quorum/tls/tls.crt
      keyFile: /etc/quorum/tls/tls.key
      operatorCaFile: /etc/quorum/operator-ca/ca.crt
      organizationCaFile: /etc/quorum/organization-ca/ca.crt
    upstream: null
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: alpha-signer
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  replicas: 2
  revisionHistoryLimit: 1
  minReadySeconds: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 0
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-signer
      quorum-operator.io/component: signer
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: quorum-operator
        app.kubernetes.io/name: hsm-signer
        app.kubernetes.io/instance: alpha-signer
        quorum-operator.io/consortium: demo
        quorum-operator.io/organization: alpha
        quorum-operator.io/component: signer
        quorum-operator.io/signer: alpha-signer
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        fsGroup: 10003
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/instance: alpha-signer
                    quorum-operator.io/component: signer
      initContainers:
        - name: hsm-module
          image: softhsm:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/cp
            - /usr/lib/softhsm/libsofthsm2.so
            - /hsm/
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
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: hsm-module
              mountPath: /hsm
      containers:
        - name: door
          image: sidecar:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && exec /usr/local/bin/node "$@"
            - /usr/local/bin/node
          args:
            - /app/main.mjs
            - door
            - --config
            - /etc/quorum/door/door.json
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: ISSUERS_FILE
              value: /etc/quorum/issuers/issuers.json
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
            - name: door
              containerPort: 8443
              protocol: TCP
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
            - name: door-config
              mountPath: /etc/quorum/door
              readOnly: true
            - name: issuers
              mountPath: /etc/quorum/issuers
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
            - name: doors
              mountPath: /etc/quorum/doors
              readOnly: true
            - name: door-tmp
              mountPath: /tmp
            - name: hsm-module
              mountPath: /etc/quorum/hsm
              readOnly: true
            - name: hsm-pin
              mountPath: /etc/quorum/pin
              readOnly: true
            - name: policies
              mountPath: /etc/quorum/policies
              readOnly: true
            - name: hsm-token
              mountPath: /etc/quorum/token
              readOnly: true
            - name: softhsm
              mountPath: /run/softhsm
            - name: database-tls
              mountPath: /etc/quorum/database-tls
              readOnly: true
      volumes:
        - name: door-config
          secret:
            secretName: alpha-signer-door-3d42709d
            defaultMode: 288
        - name: issuers
          secret:
            secretName: alpha-signer-issuers
            defaultMode: 288
            optional: true
        - name: tls
          secret:
            secretName: alpha-signer-tls
            defaultMode: 288
        - name: operator-ca
          configMap:
            name: operator-ca
            defaultMode: 292
        - name: organization-ca
          configMap:
            name: organization-ca
            defaultMode: 292
        - name: doors
          configMap:
            name: alpha-signer-doors
            defaultMode: 292
        - name: door-tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: hsm-module
          emptyDir:
            sizeLimit: 256Mi
        - name: hsm-pin
          secret:
            secretName: alpha-signer-pin
            defaultMode: 288
            items:
              - key: service-pin
                path: service-pin
        - name: policies
          configMap:
            name: alpha-signer-policies
            defaultMode: 292
            optional: true
        - name: hsm-token
          secret:
            secretName: alpha-signer-token
            defaultMode: 288
        - name: softhsm
          emptyDir:
            medium: Memory
            sizeLimit: 8Mi
        - name: database-tls
          secret:
            secretName: alpha-signer-database-tls
            defaultMode: 288
