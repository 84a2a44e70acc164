# The first node of a former tenant. See docs/tenants.md.
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata: { name: member, namespace: shared-acme }
spec:
  consortiumRef: { name: shared }
  organization: acme
  environment: Development
  role: Member
  storage: { size: 1Gi }
