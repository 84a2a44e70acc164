# A volume for chain data that comes back from a cold copy, and a pod by which it is written: docs/RESTORE.md, "A cluster is lost". For a namespace that has no
# labels yet; in that of an organization nobody makes such a pod or execs into it, which is what `kubectl cp` does, but in a declared emergency.
#
#   kubectl wait --for=create serviceaccount/default -n demo-alpha
#   sed "s|QUORUM_IMAGE|quorumengineering/quorum@sha256:…|" examples/old-chain.yaml | kubectl apply -f -      # the image of your nodes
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
  # The user of geth, to whom the files are to belong.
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
