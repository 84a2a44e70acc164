# expect: database.embedded is allowed only in environment Development: set database.postgres with a certificate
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
    - { name: first, hsmSealed: { signerRef: { name: alpha-signer }, secretRef: { name: sealed } } }
  database: { embedded: {} }
