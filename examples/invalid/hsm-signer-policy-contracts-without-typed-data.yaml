# expect: verifyingContracts applies only to typed data: add eth_signTypedData_v4 to methods, or remove the field
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  policies:
    - { name: orders, everyone: true, verifyingContracts: ['0x1111111111111111111111111111111111111111'] }
