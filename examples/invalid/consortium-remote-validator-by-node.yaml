# expect: validators must be {organization, node} for a hosted organization, and {organization, address, enode} for a remote organization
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
    - { organization: bravo, node: one }
  organizations:
    - { name: bravo, hosted: false, remote: {} }
