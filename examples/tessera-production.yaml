# Tessera for Production: two pods, a sealed key that is rotated yearly, and Postgres with a client certificate.
# Replace the images with your own, pinned by digest. Requires Consortium demo and HsmSigner alpha-signer.
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: alpha-tessera
  namespace: demo-alpha
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  image: registry.example/quorumengineering/tessera:24.4.2@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  replicas: 2
  keys:
    # The operator generates this key. Only the organization's HSM service token can decrypt it.
    - name: default
      hsmSealed:
        signerRef: { name: alpha-signer }
  keyRotation:
    scheduleDays: 365
  database:
    postgres:
      host: payloads.databases.svc
      # Labels of the database pods. Tessera avoids their Kubernetes nodes, and can reach no other pod in that namespace.
      podLabels: { app: payloads }
      name: tessera
      user: tessera
      caConfigMapRef: { name: payloads-ca }
      # The operator issues the certificate from the organization's CA, with the user as its common name.
      certificate: {}
    # Tessera's image has no Postgres driver. This image must contain the driver and cp.
    driver:
      image: registry.example/postgresql-jdbc:42.7.4@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
      path: /driver/postgresql.jar
