# expect: module.path must be the PKCS#11 library of your HSM
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  module: { image: example.com/hsm:1@sha256:abababababababababababababababababababababababababababababababab }
  token: { pinSecretRef: { name: pins } }
