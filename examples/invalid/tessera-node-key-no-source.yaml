# expect: must have exactly one source: set one of secretRef, hsmSealed and vault
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  keys:
    - name: first
  database: { embedded: {} }
