# expect: tenants must not be set on a Validator
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  role: Validator
  image: example.com/quorum@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  tenants: { organizations: [beta] }
