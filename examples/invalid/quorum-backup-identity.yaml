# expect: recipients contains a private age key, which is now exposed
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  recipients: [AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX]
  destination:
    volume: { claimName: backups }
