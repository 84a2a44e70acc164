# Values of charts/quorum-network for a provider: one validator, and two members that serve its tenants. See docs/tenants.md.
name: shared
consortium:
  environment: Development
  chainId: 83219

defaults:
  nodes:
    storage: { size: 1Gi }
  # Each tenant gets two gateways, a SoftHSM account and a database.
  signer:
    placement: Deployment
    database: { provision: { storage: { size: 1Gi } } }
    rpc: { clients: [{ namespace: default }] }
    # The provider can create these tokens. A real customer needs its own identity provider (docs/identity.md).
    issuers:
      - issuer: https://kubernetes.default.svc.cluster.local # differs between clusters
        kubernetes: {}
        grants:
          - subjects: ["system:serviceaccount:$(namespace):default"]
            scopes: ["signer:admin", "audit:read", "rpc://eth_*", "rpc://net_*", "rpc://web3_*"]

organizations:
  provider:
    validators: { validator: {} }
    members: { member-1: {}, member-2: {} }
    signer: false
