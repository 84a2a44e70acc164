# Resources of every organization: a signer, a validator and a nightly backup.
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: ${ORGANIZATION}-signer
  namespace: ${CONSORTIUM}-${ORGANIZATION}
spec:
  consortiumRef:
    name: ${CONSORTIUM}
  organization: ${ORGANIZATION}
  environment: Production
  placement: ${SIGNER_PLACEMENT}
  # Applies to placement Deployment. With Sidecar, each node lists its own clients.
  rpc:
    clients:
      - namespace: ${CLIENT_NAMESPACE}
  # Some vendors need more fields, such as a client daemon (docs/hsm-modules.md).
  module:
    image: ${HSM_IMAGE}
    path: ${HSM_MODULE_PATH}
    libraries: ${HSM_LIBRARIES}
    # The files of this Secret are mounted in /etc/quorum/hsm-config.
    config:
      secretRef: { name: hsm-client }
    environment: ${HSM_ENVIRONMENT}
    egress: ${HSM_EGRESS}
    sessions: ${HSM_SESSIONS}
  # The operator generates the keys that these tokens lack.
  token:
    label: "${ACCOUNT_TOKEN_LABEL}"
    serial: "${ACCOUNT_TOKEN_SERIAL}"
    service:
      label: "${SERVICE_TOKEN_LABEL}"
      serial: "${SERVICE_TOKEN_SERIAL}"
    pinSecretRef: { name: hsm-pins }
  # For OIDC discovery, another audience, or scopes granted by role, see docs/identity.md.
  issuers:
    - issuer: ${ISSUER}
      jwksConfigMapRef: { name: users-jwks, key: jwks.json }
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
      host: ${DATABASE_HOST}
      podLabels: ${DATABASE_POD_LABELS}
      cidrs: ${DATABASE_CIDRS}
      name: ${ORGANIZATION}_signer
      user: ${ORGANIZATION}_signer
      caConfigMapRef: { name: database-ca, key: ca.crt }
      # The operator issues a client certificate from the organization's CA, with the user as its common name.
      certificate: {}
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: ${ORGANIZATION}-validator
  namespace: ${CONSORTIUM}-${ORGANIZATION}
spec:
  consortiumRef:
    name: ${CONSORTIUM}
  organization: ${ORGANIZATION}
  environment: Production
  role: Validator
  image: ${GOQUORUM_IMAGE}
  signerRef:
    name: ${ORGANIZATION}-signer
  rpc:
    clients:
      - namespace: ${CLIENT_NAMESPACE}
  resources: ${GETH_RESOURCES}
  storage:
    size: ${CHAIN_VOLUME_SIZE}
---
# Retain this volume on storage that outlives the cluster (docs/RESTORE.md), or use a bucket (docs/object-storage.md).
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
  namespace: ${CONSORTIUM}-${ORGANIZATION}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: ${BACKUP_VOLUME_SIZE}
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: nightly
  namespace: ${CONSORTIUM}-${ORGANIZATION}
spec:
  consortiumRef:
    name: ${CONSORTIUM}
  organization: ${ORGANIZATION}
  environment: Production
  schedule: '0 3 * * *'
  recipients:
    - ${BACKUP_RECIPIENT}
  destination:
    volume: { claimName: backups }
