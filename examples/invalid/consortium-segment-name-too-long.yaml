# expect: transactionManagers: Namespace creates the namespace <namespace>-tessera: use a namespace of 55 characters at most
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
    - name: alpha
      namespace: a-namespace-with-a-name-of-more-than-fifty-five-letters-x
      transactionManagers: Namespace
