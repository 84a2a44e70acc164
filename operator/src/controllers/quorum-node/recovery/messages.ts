import { haltReasons } from '../../../domain/reasons/consortium.ts';
import type { Diagnosis } from './decide.ts';

export interface HaltCondition {
  readonly status: 'True' | 'False';
  readonly reason: (typeof haltReasons)[keyof typeof haltReasons];
  readonly message: string;
}

const persists: HaltCondition = {
  status: 'False',
  reason: haltReasons.HaltPersists,
  message:
    "The chain has halted although a quorum of validators is running and connected. Restarting all of them did not help, so manual action is required. The operator restarts nothing more until a new block arrives. Check condition TransitionReady of this Consortium: a validator that lacks a transition rejects the others' proposals. Check condition ConfigurationMatches and the image of each QuorumNode, and the geth logs for rejected proposals. Also check validators in other clusters, which only their own organizations can restart.",
};

const sealingHeld: HaltCondition = {
  status: 'False',
  reason: haltReasons.ChainHalted,
  message:
    'The chain has halted, and no responding node in this cluster has the block in status.highestBlock. Validators do not seal without it, so the operator does not restart them. See docs/runbooks/SealingHeld.md.',
};

/** @param names node and organization by lowercase address */
export function haltCondition(diagnosis: Diagnosis, names: ReadonlyMap<string, string>): HaltCondition | undefined {
  const named = (addresses: readonly string[]) =>
    addresses
      .map((address) => names.get(address) ?? address)
      .sort()
      .join(', ');
  switch (diagnosis.kind) {
    case 'alive':
      return { status: 'True', reason: haltReasons.BlocksArrive, message: 'New blocks are arriving.' };
    case 'unknown':
      return undefined;
    case 'validators-missing':
      return {
        status: 'False',
        reason: haltReasons.ValidatorsMissing,
        message: `The chain has halted. It needs ${diagnosis.needed} validators and cannot resume until enough of them return. Not running, or not connected to any node in this cluster: ${named(diagnosis.missing)}.`,
      };
    case 'disconnected':
      return {
        status: 'False',
        reason: haltReasons.ValidatorsDisconnected,
        message: `The chain has halted. It needs ${diagnosis.needed} connected validators, but the running validators are partitioned: ${diagnosis.groups.map(named).join(' | ')}. The operator is reconnecting them.`,
      };
    case 'no-agreement':
      if (diagnosis.step.kind === 'exhausted') return persists;
      if (diagnosis.step.kind === 'sealing-held') return sealingHeld;
      return {
        status: 'False',
        reason: haltReasons.ChainHalted,
        message:
          'The chain has halted although a quorum of validators is running and connected. The validators are in different consensus rounds. They converge when the round of those that stayed up times out. If that takes too long or produces no block, the operator restarts those validators, no more at a time than the network tolerates.',
      };
  }
}
