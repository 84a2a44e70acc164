# expect: replicas: 2 requires a shared database: set database.postgres or database.clusterRef
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  replicas: 2
  keys:
    - name: default
      secretRef: { name: key }
  database: { embedded: {} }
