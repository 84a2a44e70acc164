# A permanent relay to one gateway, for users who may port-forward but may not create Jobs. Others do not need it: kubectl quorum
# sets up its own route. Set the image and the gateway's name below. See docs/gateway-access.md.
apiVersion: v1
kind: Pod
metadata:
  name: door-relay
  namespace: quorum-clients
  labels: { app: door-relay }
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 10100
    runAsGroup: 10100
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: relay
      image: quorum-operator/cli:0.8.0 # target cli of the Dockerfile, in your registry
      args: [relay, --to, "alpha-signer.demo-alpha.svc:8443"]
      # The relay listens only on loopback, so the probe runs in the container. kubectl port-forward exits if it connects too early.
      startupProbe:
        exec:
          command:
            - /usr/local/bin/node
            - -e
            - net.connect(8443, "127.0.0.1").on("connect", () => process.exit(0)).on("error", () => process.exit(1))
        periodSeconds: 1
        timeoutSeconds: 10
        failureThreshold: 60
      resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 128Mi } }
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
