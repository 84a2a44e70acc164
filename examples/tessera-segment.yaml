# Tessera in a dedicated namespace. The operator creates demo-alpha-tessera when Consortium demo lists the organization as:
#   - { name: alpha, transactionManagers: Namespace }
# Requires HsmSigner alpha-signer in demo-alpha.
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: alpha-tessera
  namespace: demo-alpha-tessera
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  segment: Namespace
  image: registry.example/quorumengineering/tessera:24.4.2@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  replicas: 2
  keys:
    # The signer's gateways in the organization's namespace decrypt this key.
    - name: default
      hsmSealed:
        signerRef: { name: alpha-signer }
  database:
    # A CloudNativePG Cluster in demo-alpha-tessera; see tessera-cloudnativepg.yaml.
    clusterRef: { name: payloads, certificate: { secretRef: { name: payloads-app-client-cert } } }
    driver:
      image: registry.example/postgresql-jdbc:42.7.4@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
      path: /driver/postgresql.jar
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: alpha-member
  namespace: demo-alpha
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  role: Member
  image: registry.example/quorumengineering/quorum:24.4.1@sha256:cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc
  tesseraRef: { name: alpha-tessera, namespace: demo-alpha-tessera }
  signerRef: { name: alpha-signer }
---
# This namespace needs its own QuorumBackup, because a Job can mount Secrets only from its own namespace.
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: managers
  namespace: demo-alpha-tessera
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  schedule: '0 3 * * *'
  recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
  destination:
    volume: { claimName: backups }
