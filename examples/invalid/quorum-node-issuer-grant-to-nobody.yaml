# expect: must select who gets the scopes: set subjects, groups or roles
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
  rpc:
    issuers:
      - issuer: https://login.alpha.example
        jwksConfigMapRef: { name: users-jwks }
        grants: [{ scopes: ["rpc://eth_*"] }]
