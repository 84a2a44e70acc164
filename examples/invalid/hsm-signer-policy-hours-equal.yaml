# expect: from and to must differ: for the whole day, use from: "00:00" and to: "24:00", or omit both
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
    - { name: payments, everyone: true, hours: [{ from: '08:00', to: '08:00' }] }
