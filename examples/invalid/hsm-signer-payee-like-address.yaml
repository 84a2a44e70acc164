# expect: must not look like an address, or contain one: use a name such as Acme GmbH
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
    - { name: Acme 0x2222, address: '0x1111111111111111111111111111111111111111' }
