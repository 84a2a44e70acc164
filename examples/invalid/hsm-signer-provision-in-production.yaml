# expect: database.provision is allowed only in environment Development: set database.postgres to a server that is replicated and backed up
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  module:
    {
      image: example.com/hsm:1@sha256:abababababababababababababababababababababababababababababababab,
      path: /opt/cloudhsm/lib/libcloudhsm_pkcs11.so,
    }
  token: { pinSecretRef: { name: pins } }
  database: { provision: {} }
