# expect: receivers, selectors, values, contractCreation and privateTransactions apply only to transactions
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
    - { name: logins, everyone: true, methods: [personal_sign], receivers: ['0x1111111111111111111111111111111111111111'] }
