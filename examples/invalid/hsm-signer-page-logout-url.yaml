# expect: must be an https URL with a host name and a path, such as https://auth.example/logout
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
  page: { issuer: https://login.example, clientId: payments, logoutUrl: http://auth.example/logout }
