apiVersion: v1
kind: Secret
metadata:
  name: alpha-signer-pin
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer-token
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
decoded:
  so-pin: a-pin
  service-pin: a-pin
  account-pin: a-pin
---
apiVersion: v1
kind: Secret
metadata:
  name: alpha-signer-token
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer-token
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
decoded: {}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: alpha-signer-token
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
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: alpha-signer-token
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
rules:
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - alpha-signer-token
    verbs:
      - get
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: alpha-signer-token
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
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: alpha-signer-token
subjects:
  - kind: ServiceAccount
    name: alpha-signer-token
    namespace: demo-alpha
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: alpha-signer-token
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
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: alpha-signer
      quorum-operator.io/component: signer-token
  policyTypes:
    - Ingress
    - Egress
  ingress: []
  egress:
    - to:
        - ipBlock:
            cidr: 192.0.2.1/32
      ports:
        - port: 6443
          protocol: TCP
    - to:
        - ipBlock:
            cidr: 2001:db8::1/128
      ports:
        - port: 6443
          protocol: TCP
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alpha-signer-token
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
data:
  config.json:
    account:
      keys:
        - label: default
          name: default
      label: alpha-signer
    apiServer:
      caFile: /var/run/secrets/quorum-operator/ca.crt
      tokenFile: /var/run/secrets/quorum-operator/token
    modulePath: /etc/quorum/hsm/libsofthsm2.so
    pins:
      accountFile: /etc/quorum/pin/account-pin
      serviceFile: /etc/quorum/pin/service-pin
    secret:
      name: alpha-signer-token
      namespace: demo-alpha
    service:
      keys:
        - label: service
          name: service
      label: alpha-signer-service
      sealing: true
    softhsm:
      directory: /run/softhsm
      securityOfficerPinFile: /etc/quorum/pin/so-pin
---
apiVersion: batch/v1
kind: Job
metadata:
  name: alpha-signer-token
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: hsm-signer
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: signer-token
  annotations:
    quorum-operator.io/pin-version: "7"
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  backoffLimit: 4
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes:
          containerName: token-init
          operator: In
          values:
            - 64
            - 65
  activeDeadlineSeconds: 600
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: quorum-operator
        app.kubernetes.io/name: hsm-signer
        app.kubernetes.io/instance: alpha-signer
        quorum-operator.io/consortium: demo
        quorum-operator.io/organization: alpha
        quorum-operator.io/component: signer-token
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      shareProcessNamespace: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10003
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: alpha-signer-token
      restartPolicy: Never
      terminationGracePeriodSeconds: 5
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
        - name: token-init
          image: sidecar:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && exec /usr/local/bin/node "$@"
            - /usr/local/bin/node
          args:
            - /app/main.mjs
            - token-init
            - --config
            - /etc/quorum/token-init/config.json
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
              cpu: 100m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: config
              mountPath: /etc/quorum/token-init
              readOnly: true
            - name: hsm-module
              mountPath: /etc/quorum/hsm
              readOnly: true
            - name: pin
              mountPath: /etc/quorum/pin
              readOnly: true
            - name: softhsm
              mountPath: /run/softhsm
            - name: api-server
              mountPath: /var/run/secrets/quorum-operator
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: alpha-signer-token
            defaultMode: 292
        - name: hsm-module
          emptyDir:
            sizeLimit: 256Mi
        - name: pin
          secret:
            secretName: alpha-signer-pin
            defaultMode: 288
        - name: softhsm
          emptyDir:
            medium: Memory
            sizeLimit: 8Mi
        - name: api-server
          projected:
            defaultMode: 288
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 600
              - configMap:
                  name: kube-root-ca.crt
                  items:
                    - key: ca.crt
                      path: ca.crt
