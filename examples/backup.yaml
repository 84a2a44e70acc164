# For the network of consortium.yaml. Alpha's keys and databases, every night, encrypted to a key whose other half is outside of the cluster: replace the recipient by
# your own (age-keygen). A bucket does as well as a claim (docs/reference/quorum-backup.md); what happens to the volume of one is in docs/RESTORE.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
  namespace: demo-alpha
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: alpha-nightly
  namespace: demo-alpha
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  schedule: '0 3 * * *'
  recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
  destination:
    volume: { claimName: backups }
