# expect: host must be a host name, not a connection string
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
    - { name: first, secretRef: { name: key } }
  database:
    postgres:
      { host: "postgres://tessera:hunter2@db.example:5432/tessera", name: tessera, user: tessera, certificate: {} }
