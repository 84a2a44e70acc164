# Values of charts/quorum-network for Production. The steps are in docs/production.md.
# Replace each fill-in placeholder. The chart itself replaces $(consortium) and $(organization).
# Images are by digest: <registry>/<name>:<tag>@sha256:<digest>.

# The prefix of the organizations' namespaces. Name, chain ID and genesis cannot be changed later.
name: $(fill-in)
consortium:
  environment: Production
  chainId: $(fill-in)
  # Add initial balances (alloc) now if you need any.
  genesis:
    create:
      privacy: true

defaults:
  entry:
    namespace: $(consortium)-$(organization)
    # Values of the node label topology.kubernetes.io/region where data may be kept.
    jurisdictions: [$(fill-in)]
    # The agreed percentage of time that each validator seals blocks, such as "99.9".
    sla: { availability: "$(fill-in)" }

  # Four validators tolerate the loss of one, so no organization may run two of them.
  validators:
    $(organization)-validator: {}
  # For resources, see docs/sizing.md. If you set those of geth, make requests equal to limits.
  nodes:
    image: $(fill-in) # GoQuorum
    rpc: &rpc
      # An existing namespace of the applications that may connect. kubectl quorum also runs its relay there (docs/gateway-access.md).
      clients: [{ namespace: $(fill-in) }]
    storage: { size: 10Gi }

  signer:
    metadata: { name: $(organization)-signer }
    # An organization needs two signing gateways. Deployment runs them in separate pods, and Sidecar in its nodes' pods.
    placement: Deployment
    rpc: *rpc
    # The HSM vendor's PKCS#11 module. Some vendors need more fields, such as a client daemon (docs/hsm-modules.md).
    module:
      image: $(fill-in)
      path: $(fill-in)
      libraries: [] # other files that the module loads
      # The files of this Secret are mounted in /etc/quorum/hsm-config.
      config: { secretRef: { name: hsm-client } }
      environment: [] # such as [{ name: VENDOR_CONFIG, value: /etc/quorum/hsm-config/client.conf }]
      egress: $(fill-in) # the HSM's addresses, such as [{ cidr: 192.0.2.0/28, ports: [2223] }]
      sessions: 64 # concurrent signatures per pod
    token:
      pinSecretRef: { name: hsm-pins }
    # A user that no policy names signs nothing. Before the account holds anything of value, replace this policy
    # with one that has token limits and approvals (docs/policies.md).
    policyDefault: Deny
    policies:
      - name: developers
        roles: [developer]
        contractCreation: true
        privateTransactions: true
    database:
      postgres:
        name: $(organization)_signer
        user: $(organization)_signer
        caConfigMapRef: { name: database-ca, key: ca.crt }
        # The operator issues a client certificate from the organization's CA, with the user as its common name.
        certificate: {}

  # Every night, keys and databases go to a bucket outside the cluster. For a role instead of access keys, see docs/object-storage.md.
  backup:
    destination:
      s3:
        endpoint: $(fill-in) # such as https://s3.eu-west-1.amazonaws.com
        region: $(fill-in)
        bucket: $(fill-in)
        credentialsSecretRef: { name: s3-credentials }

organizations:
  alpha:
    entry: { privacyPolicy: $(fill-in) } # a URL
    signer:
      placement: Sidecar
      # Labels and serial numbers of the two HSM tokens. They cannot be changed later. The operator generates the keys that they lack.
      token: { label: "$(fill-in)", serial: "$(fill-in)", service: { label: "$(fill-in)", serial: "$(fill-in)" } }
      # The iss claim of its users' tokens. For OIDC discovery, another audience, or scopes granted by role, see docs/identity.md.
      issuers: [{ issuer: $(fill-in), jwksConfigMapRef: { name: users-jwks, key: jwks.json } }]
      # Its Postgres server, as named in the server's certificate, and its address ranges, such as 10.0.16.0/23.
      # For a server in the cluster, write <service>.<namespace>.svc, and podLabels instead of cidrs.
      database: { postgres: { host: $(fill-in), cidrs: [$(fill-in)] } }
    backup:
      # The public key (age1...) that its backups are encrypted to. Each organization needs its own.
      recipients: [$(fill-in)]
      # Stops the member while its chain data is copied into the bucket. Keep this for at least one organization.
      chainData: { method: ColdCopy }
    # Private transactions need Tessera and a member node. The operator generates Tessera's key, and seals it with the service token.
    members:
      alpha-member: {}
    tessera:
      metadata: { name: alpha-tessera }
      image: $(fill-in)
      database:
        postgres:
          host: $(fill-in)
          cidrs: [$(fill-in)]
          name: alpha_tessera
          user: alpha_tessera
          caConfigMapRef: { name: database-ca, key: ca.crt }
          certificate: {}
        # Contains /driver/postgresql.jar and cp (docs/tessera.md, "Database").
        driver: { image: $(fill-in) }

  bravo:
    entry: { privacyPolicy: $(fill-in) }
    signer:
      token: { label: "$(fill-in)", serial: "$(fill-in)", service: { label: "$(fill-in)", serial: "$(fill-in)" } }
      issuers: [{ issuer: $(fill-in), jwksConfigMapRef: { name: users-jwks, key: jwks.json } }]
      database: { postgres: { host: $(fill-in), cidrs: [$(fill-in)] } }
    backup: { recipients: [$(fill-in)] }

  charlie:
    entry: { privacyPolicy: $(fill-in) }
    signer:
      token: { label: "$(fill-in)", serial: "$(fill-in)", service: { label: "$(fill-in)", serial: "$(fill-in)" } }
      issuers: [{ issuer: $(fill-in), jwksConfigMapRef: { name: users-jwks, key: jwks.json } }]
      database: { postgres: { host: $(fill-in), cidrs: [$(fill-in)] } }
    backup: { recipients: [$(fill-in)] }

  delta:
    entry: { privacyPolicy: $(fill-in) }
    signer:
      token: { label: "$(fill-in)", serial: "$(fill-in)", service: { label: "$(fill-in)", serial: "$(fill-in)" } }
      issuers: [{ issuer: $(fill-in), jwksConfigMapRef: { name: users-jwks, key: jwks.json } }]
      database: { postgres: { host: $(fill-in), cidrs: [$(fill-in)] } }
    backup: { recipients: [$(fill-in)] }
