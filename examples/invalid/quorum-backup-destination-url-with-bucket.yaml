# expect: endpoint must be a URL without a path: bucket and prefix are separate fields
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
  destination:
    s3:
      endpoint: https://s3.example/backups
      bucket: backups
      credentialsSecretRef: { name: s3-credentials }
