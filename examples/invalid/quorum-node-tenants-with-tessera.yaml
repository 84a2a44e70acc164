# expect: tenants must not be set together with tesseraRef
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  role: Member
  tesseraRef: { name: alpha-tessera }
  tenants: { organizations: [beta] }
