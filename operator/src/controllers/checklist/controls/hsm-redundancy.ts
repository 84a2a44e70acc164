import type { ReplicationObservation, SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { type Control, fail, failUnmetRequirement, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { Observations, SignerObservation } from '../observations.ts';
import { attestation, observedAndAttested } from './attestations.ts';
import { backedUp, sourceOf } from './backups.ts';
import { organizationOf } from './lookups.ts';
import { readSignerStatuses } from './signers.ts';

/** Maximum replica lag: four WAL segments. */
const MAX_LAG_BYTES = 64 * 1024 * 1024;

/** The HSM needs an attestation, as does a database whose replicas are not visible. */
export const hsmRedundancy: Control = {
  id: 'hsm.redundancy',
  sentence: "The signer's data is stored redundantly.",
  enforcedBy:
    'The operator checks that the database is replicated and backed up. Replication or backup of the HSM needs an attestation.',
  notObserved:
    "The HSM's redundancy, which rests on the attestation even in a Pass. Where the database replica runs, and whether failover works. Whether the backup's destination survives the cluster.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { HsmSigner: verify },
};

function verify(signer: SignerObservation, observed: Observations): Verdict {
  const gateways = readSignerStatuses(signer);
  if (!gateways.known) return gateways.verdict;
  const { postgres } = signer.declared.spec.database;
  const databases = [...new Set(gateways.value.map(({ database }) => hostOrKind(database)))];
  const down = gateways.value.filter(({ databaseReady }) => !databaseReady).map(({ node }) => node);
  const replication = bestReplication(gateways.value.flatMap((gateway) => gateway.replication ?? []));
  const follows = replication !== undefined && replication.following > 0;
  const evidence = `database ${databases.join(' and ')}, ${formatReplication(replication)}`;
  if (down.length > 0)
    return fail(
      'a gateway does not reach the database',
      'Check the database server and the NetworkPolicies between it and the gateway.',
      down.join(', '),
      gateways.at,
    );
  if (postgres !== undefined && databases.some((one) => one !== postgres.host))
    return fail(
      'a gateway uses another database than spec.database.postgres',
      'Check condition Ready of its nodes. A gateway is replaced once its new configuration is usable.',
      evidence,
      gateways.at,
    );
  if (follows && (replication.lagBytes ?? 0) > MAX_LAG_BYTES)
    return fail(
      'the replica of its database is behind',
      'Check the replica in pg_stat_replication.',
      evidence,
      gateways.at,
    );
  if (postgres === undefined) {
    return failUnmetRequirement(
      'databases',
      'its database is not replicated',
      'Move the database to a server that is replicated and backed up (docs/database.md). Setting database.postgres alone copies nothing.',
      evidence,
      gateways.at,
    );
  }
  const organization = organizationOf(observed, signer.organization);
  const backup = organization === undefined ? undefined : backedUp(organization, 'SignerDatabase', [sourceOf(signer)]);
  if (backup === undefined || backup.verdict === 'Fail')
    return (
      backup ?? fail('its organization is not in the Consortium', 'Add it to spec.organizations of the Consortium.')
    );
  const claim = `that ${follows ? 'the HSM is' : 'database and HSM are'} replicated or backed up by other means`;
  const hsm = attestation(observed, 'hsm.redundancy', signer.organization, claim);
  if (hsm.verdict === 'Fail') return { ...hsm, evidence: hsm.evidence || evidence, observedAt: gateways.at };
  if (!follows) return observedAndAttested(pass('', `${evidence}; ${backup.evidence}`, gateways.at), hsm);
  return pass('database and HSM are redundant', `${evidence}; ${backup.evidence}; ${hsm.evidence}`, gateways.at);
}

function hostOrKind(database: NonNullable<SignerStatus['database']>): string {
  return database.kind === 'postgres' ? database.host : database.kind;
}

/** Picks the gateway report with the most replicas and the least lag. All gateways query the same server. */
function bestReplication(observed: readonly ReplicationObservation[]): ReplicationObservation | undefined {
  return [...observed].sort((a, b) => b.following - a.following || (a.lagBytes ?? 0) - (b.lagBytes ?? 0))[0];
}

function formatReplication(observed: ReplicationObservation | undefined): string {
  if (observed === undefined) return 'replication status unknown';
  const { connected, following, lagBytes } = observed;
  if (following > 0)
    return `streaming replicas: ${following}, smallest lag: ${lagBytes === undefined ? 'unknown' : `${lagBytes} bytes`}`;
  return connected > 0
    ? `connected replicas: ${connected}, lag unknown (grant pg_monitor to the database user)`
    : 'no replica is connected';
}
