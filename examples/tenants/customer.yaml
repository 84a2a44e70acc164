# A customer in Production: two gateways with the payments page, an HSM account and a nightly backup. See docs/tenants.md.
# An entry for organizations in the values of charts/quorum-network. Replace the names, addresses, digest and backup recipient.
acme:
  host: provider
  entry:
    jurisdictions: [eu-central-1] # Its pods run only where the node label topology.kubernetes.io/region has such a value.
    privacyPolicy: https://acme.example/privacy
  signer:
    metadata: { name: signer }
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
  backup:
    recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
    destination:
      s3:
        endpoint: https://s3.eu-central-1.amazonaws.com
        region: eu-central-1
        bucket: example-quorum-backups
        credentialsSecretRef: { name: s3-credentials }
