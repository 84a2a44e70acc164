# expect: podLabels apply only to a server in this cluster: set host to <service>.<namespace>.svc, or remove podLabels
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  image: registry.example/tessera:24.4@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  keys:
    - name: default
      hsmSealed: { signerRef: { name: alpha-signer } }
  database:
    driver: { image: "registry.example/driver:42@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" }
    postgres:
      host: db.example
      name: tessera
      user: tessera
      certificate: {}
      cidrs: [192.0.2.0/28]
      podLabels: { app: postgres }
