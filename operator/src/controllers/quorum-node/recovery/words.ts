import { haltReasons } from '../../../domain/reasons/consortium.ts';
import type { Diagnosis } from './decide.ts';

/** What condition ChainProgressing says. */
export interface Found {
  readonly status: 'True' | 'False';
  readonly reason: (typeof haltReasons)[keyof typeof haltReasons];
  readonly message: string;
}

const persists: Found = {
  status: 'False',
  reason: haltReasons.HaltPersists,
  message:
    'The chain stands still although a quorum of validators runs and is connected, and restarts of all of them did not end it, so a person has to. Nothing more is restarted until a block arrives. Look at condition TransitionReady here (a validator without a transition refuses what the others propose), at condition ConfigurationMatches and the image of each QuorumNode, at what geth logs of refused proposals, and at validators in other clusters, which only their organizations can restart.',
};

/**
 * A diagnosis in a person's words; undefined when nothing is known.
 * @param names node and organization by lower-case address
 */
export function words(diagnosis: Diagnosis, names: ReadonlyMap<string, string>): Found | undefined {
  const named = (addresses: readonly string[]) =>
    addresses
      .map((address) => names.get(address) ?? address)
      .sort()
      .join(', ');
  switch (diagnosis.kind) {
    case 'alive':
      return { status: 'True', reason: haltReasons.BlocksArrive, message: 'New blocks arrive.' };
    case 'unknown':
      return undefined;
    case 'validators-missing':
      return {
        status: 'False',
        reason: haltReasons.ValidatorsMissing,
        message: `The chain stands still: ${diagnosis.needed} validators are needed, and ${named(diagnosis.missing)} do not run or are not connected with any node here. Nothing but their return helps.`,
      };
    case 'disconnected':
      return {
        status: 'False',
        reason: haltReasons.ValidatorsDisconnected,
        message: `The chain stands still: ${diagnosis.needed} connected validators are needed, and those that run form groups: ${diagnosis.groups.map(named).join(' | ')}. They are told to dial each other.`,
      };
    case 'no-agreement':
      if (diagnosis.step.kind === 'exhausted') return persists;
      return {
        status: 'False',
        reason: haltReasons.ChainHalted,
        message:
          'The chain stands still although a quorum of validators runs and is connected: they wait in different rounds. They meet when the round of those that stayed up ends; where that is far off or brings no block, these are restarted, no more at a time than may be down.',
      };
  }
}
