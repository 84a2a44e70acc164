import { isDeepStrictEqual } from 'node:util';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { declaredNetworkId } from '@quorum-operator/common/api/network-id.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { ABANDON_DATABASE, CLOSE_DATABASE } from '@quorum-operator/common/api/signer-database.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { FORGET_KEY_ANNOTATION } from '@quorum-operator/operator/controllers/tessera-node/decide-keys.ts';
import { payloadAccess } from '@quorum-operator/operator/controllers/tessera-node/payloads.ts';
import { CONFIRM_LOST_BLOCKS_ANNOTATION } from '@quorum-operator/operator/domain/consensus/highest-block.ts';
import { ledgerSettings } from '@quorum-operator/operator/domain/gateway/ledger.ts';
import { signerDatabase } from '@quorum-operator/operator/domain/gateway/signer.ts';
import { isSameTessera, tesseraOf } from '@quorum-operator/operator/domain/tessera/node-link.ts';
import { titleOf } from '../../manifests/identify.ts';
import type { Effect } from '../effect.ts';
import { counterpart, type Resource } from '../revision.ts';
import { type Comparison, pairsOf } from './comparison.ts';

type Loss = readonly [reason: string, message: string];

/** The objects that `deletionPolicy: Delete` destroys with a resource, as in docs/data-loss.md. */
export const DESTROYED: Readonly<Partial<Record<Resource['kind'], string>>> = {
  QuorumNode: 'its key, its chain data and the embedded database of its HsmSigner',
  TesseraNode: 'its generated and sealed keys and its embedded database, and with them the private payloads',
  HsmSigner: "its PINs, its SoftHSM token and its provisioned Postgres, and with the token the accounts' assets",
};

const ANNOTATIONS: Readonly<Record<string, Loss>> = {
  [FORGET_KEY_ANNOTATION]: ['KeyForgotten', 'abandons the private payloads that were sent to the key'],
  [ABANDON_DATABASE]: ['DatabaseAbandoned', 'lets an empty database replace the one that has the data'],
  [CLOSE_DATABASE]: ['DatabaseClosed', 'closes the database, so that nothing is signed with it'],
  [CONFIRM_LOST_BLOCKS_ANNOTATION]: ['BlocksAbandoned', 'lets the validators seal without blocks that were final'],
};

export function deletesData(resource: Resource | undefined): boolean {
  return resource !== undefined && 'deletionPolicy' in resource.spec && resource.spec.deletionPolicy === 'Delete';
}

/** Lists the edits that reverting the manifests does not undo. */
export function lossEffects(comparison: Comparison): Effect[] {
  const { before, after } = comparison;
  const found = (resource: Resource, losses: readonly (Loss | false | undefined)[]): Effect[] =>
    losses.flatMap((loss) =>
      loss
        ? {
            section: 'irreversible',
            severity: 'Danger',
            reason: loss[0],
            resource: titleOf(resource),
            message: loss[1],
          }
        : [],
    );
  return [
    ...[...after.resources.values()].flatMap((one) => found(one, commonLosses(counterpart(before, one), one))),
    ...pairsOf(comparison, 'QuorumNode').flatMap((pair) => found(pair[1], nodeLosses(...pair))),
    ...pairsOf(comparison, 'HsmSigner').flatMap((pair) => found(pair[1], signerLosses(...pair))),
    ...pairsOf(comparison, 'TesseraNode').flatMap(([, one]) => found(one, [otherPayloads(comparison, one)])),
    ...pairsOf(comparison, 'QuorumBackup').flatMap(([{ spec: earlier }, backup]) => {
      const { count, days = 0 } = backup.spec.retention;
      const isShorter = count < earlier.retention.count || days < (earlier.retention.days ?? 0);
      return found(backup, [
        isShorter && ['RetentionShortened', 'The next run deletes the backups that spec.retention no longer keeps.'],
      ]);
    }),
    ...pairsOf(comparison, 'Consortium').flatMap(([earlier, later]) => {
      const [from, to] = [earlier, later].map(declaredNetworkId);
      const message = `The network ID changes from ${from} to ${to}. A node that restarts with it loses every peer that has not.`;
      return found(later, [from !== to && to !== earlier.status?.networkId && ['NetworkIdChanged', message]]);
    }),
  ];
}

function commonLosses(before: Resource | undefined, after: Resource): (Loss | false)[] {
  const annotated = Object.entries(ANNOTATIONS).map(([name, [reason, effect]]): Loss | false => {
    const value = after.metadata.annotations?.[name];
    const isNew = value !== undefined && value !== before?.metadata.annotations?.[name];
    return isNew && [reason, `Annotation ${name}: ${value} ${effect}.`];
  });
  const message = `With deletionPolicy Delete, deleting or pruning the resource destroys ${DESTROYED[after.kind]}.`;
  return [deletesData(after) && !deletesData(before) && ['DeletionPolicyDelete', message], ...annotated];
}

function nodeLosses(before: QuorumNode, after: QuorumNode): (Loss | false | undefined)[] {
  const [from, to] = [tesseraOf(before), tesseraOf(after)];
  const skipped = to ? `whose payload TesseraNode ${to.name} lacks` : 'from then on';
  return [
    from &&
      !isSameTessera(from, to) && [
        'PrivateStateDiverges',
        `The node stops using TesseraNode ${from.name}, and skips each private transaction ${skipped}. Restoring spec.tesseraRef does not repair its private state.`,
      ],
    before.spec.gcMode === 'Archive' &&
      after.spec.gcMode === 'Full' && [
        'HistoryNotKept',
        'With gcMode Full, the node keeps no state of the blocks that it receives from then on.',
      ],
  ];
}

function signerLosses(before: HsmSigner, after: HsmSigner): (Loss | false)[] {
  const [from, to] = [before, after].map((signer) => {
    const database = signerDatabase(signer);
    return database.kind === 'embedded' ? 'the embedded one' : `${database.host}:${database.port}/${database.database}`;
  });
  const [earlier, later] = [before, after].map(({ spec }) => ledgerSettings(spec)!);
  const keepsLess =
    later!.retentionDays < earlier!.retentionDays ||
    (later!.maxBytes ?? Number.POSITIVE_INFINITY) < (earlier!.maxBytes ?? Number.POSITIVE_INFINITY);
  return [
    from !== to && [
      'DatabaseChanged',
      `The database changes from ${from} to ${to}. Nothing is signed until that has the signer's data. See docs/database.md#move-the-database.`,
    ],
    keepsLess && ['RetentionShortened', 'The gateways delete the ledger entries that spec.ledger no longer keeps.'],
  ];
}

function otherPayloads({ before, after }: Comparison, tessera: TesseraNode): Loss | false {
  const title = titleOf({ ...tessera, kind: 'StatefulSet' });
  const [from, to] = [before, after].map(({ workloads }) => payloadAccess(workloads.get(title)?.template));
  const message = 'Tessera moves to another database, and does not serve until that has its payloads.';
  return (
    from !== undefined &&
    to !== undefined &&
    !isDeepStrictEqual(from.database, to.database) && ['DatabaseChanged', message]
  );
}
