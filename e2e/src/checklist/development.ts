import type { FailingRow } from '../scenario/live-checklist.ts';

/** Rows of one control that fail on the example's quiet network. */
interface Failing {
  readonly id: string;
  /** Names of the objects at which it fails. */
  readonly at: readonly string[];
  readonly reason: string;
}

const ORGANIZATIONS = ['alpha', 'bravo', 'charlie', 'delta'];
const NODES = [
  'alpha-member',
  'alpha-validator',
  'bravo-member',
  'bravo-validator',
  'charlie-validator',
  'delta-validator',
];
const TESSERAS = ['alpha-tessera', 'bravo-tessera'];
const SIGNERS = ['alpha-signer', 'bravo-signer'];
const DOCUMENTS = ['activities', 'governance', 'intellectualProperty', 'joining', 'liability', 'memberships'];

const noObserver = (id: string): Failing => ({
  id,
  at: ['charlie', 'delta'],
  reason: 'the organization has no HsmSigner, so that none of its doors observes the ledger',
});
const noBackup = (id: string, at: readonly string[]): Failing => ({
  id,
  at,
  reason: 'there is no QuorumBackup of the organization',
});
const noCollector = (id: string, at: readonly string[]): Failing => ({
  id,
  at,
  reason: 'the values of the chart name no collector of logs',
});
const unpinned = (at: readonly string[], images: string): Failing => ({
  id: 'tessera.immutable-upgrades',
  at,
  reason: `the image of ${images} is not named by a digest`,
});

const notPatched = (reason: string): Failing[] =>
  ['host.patched', 'client.patched'].map((id) => ({ id, at: NODES, reason }));

const rowsOf = (all: readonly Failing[]): FailingRow[] =>
  all.flatMap(({ id, at, reason }) => at.map((name) => ({ id, name, reason })));

/** What environment Development lets go on examples/consortium.yaml, by the words of the report. Why it does: operator/src/controllers/checklist/relaxed.ts. */
export function relaxedInDevelopment({ goQuorum }: { readonly goQuorum: boolean }): FailingRow[] {
  return rowsOf([
    { id: 'consortium.bft', at: ['demo'], reason: 'more than f validators are with one machine, zone' },
    { id: 'consortium.sla', at: ORGANIZATIONS, reason: 'the organization promises no service level' },
    {
      id: 'consortium.geography',
      at: [...NODES, ...TESSERAS, ...SIGNERS],
      reason: 'no jurisdiction is declared for the organization',
    },
    { id: 'consortium.documents', at: DOCUMENTS, reason: 'there is no such document' },
    { id: 'consortium.privacy', at: ORGANIZATIONS, reason: 'the organization names no privacy policy' },
    {
      id: 'host.hids',
      at: [...NODES, ...TESSERAS],
      reason: 'the values of the chart name no sensor of the intrusion detection',
    },
    ...notPatched(
      goQuorum
        ? 'nobody attests that the unsupported release was looked through against the table of vulnerabilities'
        : 'a stand-in runs in the place of GoQuorum',
    ),
    { id: 'host.isolation', at: ['alpha-validator', 'bravo-validator'], reason: 'they share a machine' },
    {
      id: 'host.isolation',
      at: ['alpha-member', 'bravo-member'],
      reason: 'the transaction manager keeps its database on its own host',
    },
    { id: 'host.dos', at: NODES, reason: 'the pod is not of quality of service Guaranteed' },
    noBackup('user.key-backup', ORGANIZATIONS),
    noBackup('tessera.key-backup', TESSERAS),
    noBackup('logs.backup', SIGNERS),
    noCollector('logs.centralized', NODES),
    noCollector('tessera.logs', TESSERAS),
    ...['logs.accounts', 'logs.rates', 'logs.contracts', 'logs.consensus'].map(noObserver),
    { id: 'logs.alerts', at: ['demo'], reason: 'the cluster has no alert rules of the operator' },
    { id: 'tessera.keys', at: TESSERAS, reason: 'a key is in a plain Secret' },
    {
      id: 'tessera.allowlist-mfa',
      at: TESSERAS,
      reason: 'nobody attests that administrators of the secret storage use several factors, from listed addresses',
    },
    unpinned(NODES, 'geth, door'),
    unpinned(TESSERAS, 'tessera, companion'),
    { id: 'hsm.redundancy', at: SIGNERS, reason: 'its database is one that nobody replicates' },
  ]);
}
