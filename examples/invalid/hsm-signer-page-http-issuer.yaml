# expect: must be an https URL with a host name and no query, such as https://login.example/realms/alpha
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
    - { issuer: http://login.example, jwksConfigMapRef: { name: users-jwks } }
  page: { issuer: http://login.example, clientId: payments }
