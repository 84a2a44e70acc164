# expect: tenant applies only to hosted organizations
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
    - { organization: alpha, node: alpha-validator }
  organizations:
    - { name: alpha }
    - { name: bravo, hosted: false, remote: {}, tenant: true }
