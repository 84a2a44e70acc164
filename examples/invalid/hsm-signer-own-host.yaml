# expect: host.organization must be another organization
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  placement: Deployment
  database: { provision: {} }
  host: { organization: alpha }
