# expect: transactionManagers applies only to hosted organizations: remove it, or set hosted: true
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
    - name: bravo
      hosted: false
      transactionManagers: Namespace
      remote: { cidrs: [198.51.100.0/24] }
