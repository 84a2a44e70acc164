# expect: must not have both provision and postgres
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  database: { provision: {}, postgres: { host: db.example, name: signer, user: signer, certificate: {} } }
