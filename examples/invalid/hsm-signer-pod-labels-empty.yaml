# expect: podLabels must have at least one label: an empty selector matches every pod in the namespace
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  module: { image: example.com/hsm:1@sha256:abababababababababababababababababababababababababababababababab, path: /opt/hsm/pkcs11.so }
  token: { pinSecretRef: { name: pins } }
  database:
    postgres: { host: db.data.svc, name: signer, user: signer, certificate: {}, podLabels: {} }
