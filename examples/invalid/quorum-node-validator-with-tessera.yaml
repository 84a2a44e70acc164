# expect: tesseraRef must not be set on a Validator: GoQuorum exits when its Tessera is unavailable. Use a Member
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  role: Validator
  tesseraRef: { name: alpha-tessera }
