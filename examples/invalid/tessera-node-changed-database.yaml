# expect: embedded can be neither added nor removed: a different database would not contain the existing payloads. Create a new TesseraNode
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: changed-database
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  keys:
    - name: default
      secretRef: { name: key }
  database: { embedded: {} }
---
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: changed-database
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  keys:
    - name: default
      secretRef: { name: key }
  database:
    postgres: { host: db.data.svc, name: tessera, user: tessera, certificate: {} }
