# expect: page.issuer must equal an issuer in spec.issuers, or the gateways would refuse the tokens of its users
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  issuers:
    - { issuer: https://login.example, jwksConfigMapRef: { name: users-jwks } }
  page: { issuer: https://login.example/, clientId: payments }
