# expect: must be a function such as transfer(address,uint256) or settle((address,uint256)[]) (types in full: uint256, not uint; no names, no spaces), or 0x and 8 lower-case hex digits, or 0x for no data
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
    - { name: payments, everyone: true, selectors: ['settle(address,uint256)[])'] }
