# expect: must select who it applies to: set users, roles or both, or only everyone: true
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
    - { name: payments, everyone: true, roles: [payer] }
