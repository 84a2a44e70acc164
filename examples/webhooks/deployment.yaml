# Delivers the events of bravo-signer to your receiver. Set the image and the gateway's URL below.
# The pod starts once ConfigMap bravo-ca and Secret webhooks exist. See docs/webhooks.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: webhooks
  namespace: quorum-clients
automountServiceAccountToken: false
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: webhooks
  namespace: quorum-clients
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: webhooks
  namespace: quorum-clients
spec:
  # A second pod would deliver every event again, and out of order.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: { app: webhooks }
  template:
    metadata:
      labels: { app: webhooks }
    spec:
      serviceAccountName: webhooks
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10100
        runAsGroup: 10100
        fsGroup: 10100
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: webhooks
          image: quorum-operator/cli:0.8.0 # target cli of the Dockerfile, in your registry
          args:
            - events
            - --follow
            - --url=https://bravo-signer.demo-bravo.svc:8443
            - --ca-file=/run/quorum/ca.crt
            - --token-file=/run/quorum/token
            - --webhook=$(WEBHOOK_URL)
            - --webhook-secret-file=/run/quorum/secret
            - --cursor-file=/var/lib/webhooks/cursor.json
            - --resume=$(RESUME)
          env:
            - name: WEBHOOK_URL
              valueFrom: { secretKeyRef: { name: webhooks, key: url } }
            # After exit code 3 or 4, set this to the value in the log.
            - { name: RESUME, value: "" }
            - { name: NODE_OPTIONS, value: --max-semi-space-size=8 --max-old-space-size=128 }
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - { name: cursor, mountPath: /var/lib/webhooks }
            # No subPath: the kubelet does not update such a mount.
            - { name: credentials, mountPath: /run/quorum, readOnly: true }
          resources: { requests: { cpu: 10m, memory: 96Mi }, limits: { memory: 256Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - name: cursor
          persistentVolumeClaim: { claimName: webhooks }
        - name: credentials
          projected:
            defaultMode: 288 # 0440
            sources:
              - serviceAccountToken: { path: token, audience: "quorum-operator:demo:bravo", expirationSeconds: 600 }
              - secret: { name: webhooks }
              - configMap: { name: bravo-ca }
