# expect: tenants.organizations must not list the node's own organization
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
  tenants: { organizations: [alpha] }
