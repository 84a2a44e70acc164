# expect: must not contain control or invisible characters, or begin or end with a space
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  payees:
    - { name: "Acme\u202E", address: '0x1111111111111111111111111111111111111111' }
