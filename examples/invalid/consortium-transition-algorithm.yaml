# expect: transitions[].algorithm switches an IBFT network to QBFT: set it in at most one entry, and only if consensus.algorithm is IBFT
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
    - { block: 1000, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50, algorithm: QBFT }
  validators:
    - { organization: alpha, node: alpha-validator }
  organizations:
    - { name: alpha, namespace: ns-one }
