# expect: must be an https origin with a host name and no path, such as https://auth.example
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
  page: { issuer: https://login.example, clientId: payments, tokenOrigin: https://auth.example/token }
