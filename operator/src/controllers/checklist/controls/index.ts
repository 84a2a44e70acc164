import type { Control } from '../control.ts';
import { clientAuthorization } from './client-authorization.ts';
import { clientCors } from './client-cors.ts';
import { clientDiscovery } from './client-discovery.ts';
import { clientMetrics } from './client-metrics.ts';
import { clientNoRaft } from './client-no-raft.ts';
import { clientNoUnlockedAccounts } from './client-no-unlocked-accounts.ts';
import { clientPatched } from './client-patched.ts';
import { clientTls } from './client-tls.ts';
import { consortiumBft } from './consortium-bft.ts';
import { consortiumDocuments } from './consortium-documents.ts';
import { consortiumGeography } from './consortium-geography.ts';
import { consortiumMembersKnown } from './consortium-members-known.ts';
import { consortiumPrivacy } from './consortium-privacy.ts';
import { consortiumSla } from './consortium-sla.ts';
import { hostDos } from './host-dos.ts';
import { hostHardened } from './host-hardened.ts';
import { hostHids } from './host-hids.ts';
import { hostIsolation } from './host-isolation.ts';
import { hostNoRemoteManagement } from './host-no-remote-management.ts';
import { hostPatched } from './host-patched.ts';
import { hostRpcFirewall } from './host-rpc-firewall.ts';
import { hsmAnyNode } from './hsm-any-node.ts';
import { hsmConcurrentAccount } from './hsm-concurrent-account.ts';
import { hsmFunds } from './hsm-funds.ts';
import { hsmKeysInHsm } from './hsm-keys-in-hsm.ts';
import { hsmLowS } from './hsm-low-s.ts';
import { hsmRedundancy } from './hsm-redundancy.ts';
import { hsmTokenLookup } from './hsm-token-lookup.ts';
import { hsmTrust } from './hsm-trust.ts';
import { hsmUserSecrets } from './hsm-user-secrets.ts';
import { logsAlerts } from './logs-alerts.ts';
import { logsBackup } from './logs-backup.ts';
import { logsCentralized } from './logs-centralized.ts';
import { logsAccounts, logsConnections, logsConsensus, logsContracts, logsNodes, logsRates } from './logs-queries.ts';
import { tesseraAllowlistMfa } from './tessera-allowlist-mfa.ts';
import { tesseraCoreDumps } from './tessera-core-dumps.ts';
import { tesseraFirewall } from './tessera-firewall.ts';
import { tesseraImmutableUpgrades } from './tessera-immutable-upgrades.ts';
import { tesseraKeyBackup } from './tessera-key-backup.ts';
import { tesseraKeyRotation } from './tessera-key-rotation.ts';
import { tesseraKeys } from './tessera-keys.ts';
import { tesseraLogs } from './tessera-logs.ts';
import { tesseraMtls } from './tessera-mtls.ts';
import { tesseraNoPlaintextConnection } from './tessera-no-plaintext-connection.ts';
import { tesseraNoRoot } from './tessera-no-root.ts';
import { tesseraSegment } from './tessera-segment.ts';
import { tesseraSingleTenancy } from './tessera-single-tenancy.ts';
import { tesseraVaultIsolated } from './tessera-vault-isolated.ts';
import { userKeyBackup } from './user-key-backup.ts';
import { userPasswords } from './user-passwords.ts';

/** In checklist order. */
export const CONTROLS: readonly Control[] = [
  consortiumBft,
  consortiumSla,
  consortiumGeography,
  consortiumDocuments,
  consortiumMembersKnown,
  consortiumPrivacy,
  hostHardened,
  hostNoRemoteManagement,
  hostHids,
  hostRpcFirewall,
  hostPatched,
  hostIsolation,
  hostDos,
  clientTls,
  clientAuthorization,
  clientPatched,
  clientNoUnlockedAccounts,
  clientCors,
  clientDiscovery,
  clientNoRaft,
  clientMetrics,
  userPasswords,
  userKeyBackup,
  logsCentralized,
  logsAccounts,
  logsNodes,
  logsRates,
  logsContracts,
  logsConnections,
  logsConsensus,
  logsBackup,
  logsAlerts,
  tesseraSegment,
  tesseraMtls,
  tesseraKeys,
  tesseraKeyRotation,
  tesseraKeyBackup,
  tesseraVaultIsolated,
  tesseraNoPlaintextConnection,
  tesseraSingleTenancy,
  tesseraFirewall,
  tesseraAllowlistMfa,
  tesseraNoRoot,
  tesseraLogs,
  tesseraCoreDumps,
  tesseraImmutableUpgrades,
  hsmKeysInHsm,
  hsmConcurrentAccount,
  hsmAnyNode,
  hsmUserSecrets,
  hsmTokenLookup,
  hsmFunds,
  hsmLowS,
  hsmTrust,
  hsmRedundancy,
];
