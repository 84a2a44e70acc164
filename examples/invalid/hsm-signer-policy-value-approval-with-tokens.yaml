# expect: valueApproval needs a policy that can send the coin: one with eth_sendTransaction, and without tokens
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
    - { name: pay, everyone: true, tokens: [{ address: '0x1111111111111111111111111111111111111111' }], valueApproval: { roles: [approver] } }
