# expect: must be either {organization, node} for a hosted node or {organization, address, enode} for a remote one
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata:
  name: wrong
spec:
  environment: Development
  chainId: 83210
  genesis:
    create: {}
  validators:
    - organization: alpha
      node: one
      address: "0x00000000000000000000000000000000000000aa"
  organizations:
    - { name: alpha }
