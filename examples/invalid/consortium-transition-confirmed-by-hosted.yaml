# expect: transitions[].confirmedBy must name remote organizations: the operator checks the nodes of hosted organizations itself
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata:
  name: wrong
spec:
  environment: Development
  chainId: 83210
  genesis:
    create: {}
  transitions:
    - { block: 1000, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50, confirmedBy: [alpha] }
  validators:
    - { organization: alpha, node: alpha-validator }
  organizations:
    - { name: alpha, namespace: ns-one }
