# expect: keys[].secretRef stores an unencrypted private key, so it is allowed only in environment Development: use hsmSealed or vault
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  image: quorumengineering/tessera:24.4.2@sha256:abababababababababababababababababababababababababababababababab
  keys:
    - { name: first, secretRef: { name: key } }
  database:
    postgres: { host: db.data.svc, name: tessera, user: tessera, certificate: {} }
