# A claim for the chain data of a cold copy, and a pod through which you fill it; see "A cluster is lost" in docs/RESTORE.md.
# For an import, rename the claim to <node>-chain and pass --data-path data to `import plan`.
# Once the namespace has an organization's labels, creating the pod and `kubectl cp` require break-glass access.
#
#   kubectl wait --for=create serviceaccount/default -n demo-alpha                   # only in a new namespace
#   sed "s|QUORUM_IMAGE|<image>|" examples/old-chain.yaml | kubectl apply -f -      # your nodes' image
#   kubectl wait --for=condition=Ready pod/old-chain -n demo-alpha
#   kubectl cp ./copied/chain demo-alpha/old-chain:/chain/data
#   kubectl delete pod old-chain -n demo-alpha
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: old-chain
  namespace: demo-alpha
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
---
apiVersion: v1
kind: Pod
metadata:
  name: old-chain
  namespace: demo-alpha
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  # geth's user, which must own the files.
  securityContext: { runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: write
      image: QUORUM_IMAGE
      imagePullPolicy: IfNotPresent
      command: [sleep, "86400"]
      resources: { requests: { cpu: 20m, memory: 32Mi }, limits: { memory: 256Mi } }
      securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
      volumeMounts: [{ name: chain, mountPath: /chain }]
  volumes:
    - { name: chain, persistentVolumeClaim: { claimName: old-chain } }
