# A customer in Production: two gateways with the payments page, an HSM account and a nightly backup. See docs/tenants.md.
# Its Consortium entry is production.patch.yaml. Replace the names, addresses, digest and backup recipient.
apiVersion: v1
kind: Namespace
metadata:
  name: shared-acme
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: shared
    quorum-operator.io/organization: acme
---
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata: { name: signer, namespace: shared-acme }
spec:
  consortiumRef: { name: shared }
  organization: acme
  environment: Production
  placement: Deployment
  host: { organization: provider }
  # Some vendors need more fields, such as a client daemon (docs/hsm-modules.md).
  module:
    image: registry.example/hsm-client:1@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    path: /opt/vendor/lib/libpkcs11.so
    config:
      secretRef: { name: hsm-client }
    egress: [{ cidr: 10.0.8.0/28, ports: [2223] }]
  token:
    label: acme
    service: { label: acme-service }
    pinSecretRef: { name: hsm-pins }
  database:
    postgres:
      host: acme.postgres.provider.example
      cidrs: [10.0.16.0/23]
      name: acme_signer
      user: acme_signer
      caConfigMapRef: { name: database-ca, key: ca.crt }
      certificate: {}
  rpc:
    clients: [{ namespace: quorum-clients }] # the chat forwarder
    exposure:
      type: LoadBalancer
      hosts: [acme.provider.example]
      sourceRanges: [203.0.113.0/24] # the customer's offices and VPN
      tlsSecretRef: { name: page-tls }
  page:
    issuer: https://login.acme.example/realms/acme
    clientId: payments-page
  issuers:
    # The customer's Keycloak. docs/identity.md has its client and roles, and the settings of other providers.
    - issuer: https://login.acme.example/realms/acme
      discovery: {}
      audience: quorum
      claims: { roles: [realm_access.roles], scopes: [] }
      grants:
        - { roles: [payer, approver], scopes: ["rpc://eth_*"] }
        - { roles: [signer-admin], scopes: ["rpc://eth_*", "signer:admin", "audit:read"] }
    # The provider's chat forwarder, which reads payments and cannot sign.
    - issuer: https://kubernetes.default.svc.cluster.local # differs between clusters
      kubernetes: {}
      grants:
        - subjects: ["system:serviceaccount:quorum-clients:webhooks-acme"]
          scopes: ["signer:payments:read"]
  selfServicePayees: true
  policyDefault: Deny
  # Amounts are in base units. With 6 decimals, payers can pay 1,000 a day alone, and 100,000 a day with an approver.
  policies:
    - name: small
      roles: [payer]
      maxValuePerTransaction: "0" # Where gas has a price, allow for it in wei.
      tokens:
        - address: "0x5FbDB2315678afecb367f032d93F642f64180aa3"
          confirmedPayees: true
          maxPerDay: "1000000000"
    - name: large
      roles: [payer]
      maxValuePerTransaction: "0"
      tokens:
        - address: "0x5FbDB2315678afecb367f032d93F642f64180aa3"
          confirmedPayees: true
          maxPerDay: "100000000000"
          approval: { above: "0", roles: [approver] }
---
# Retain this volume on storage that outlives the cluster (docs/RESTORE.md), or use a bucket (docs/object-storage.md).
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
  namespace: shared-acme
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata: { name: nightly, namespace: shared-acme }
spec:
  consortiumRef: { name: shared }
  organization: acme
  environment: Production
  schedule: '0 3 * * *'
  recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
  destination:
    volume: { claimName: backups }
