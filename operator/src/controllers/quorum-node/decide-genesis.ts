import { isProvisional } from '../../domain/consensus/genesis-use.ts';
import { reasons } from '../../domain/reasons/quorum-node.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { wasStarted } from './adoption/decide.ts';
import { type Policy, stalled, waiting } from './finding.ts';

export const genesisExists: Policy = ({ consortium, genesis }) =>
  !consortium || genesis
    ? undefined
    : waiting(
        reasons.GenesisNotReady,
        `The genesis of Consortium ${consortium.metadata.name} is not available yet. See the Consortium's conditions.`,
      );

/** Blocks the first start on a genesis that geth cannot run, because starting would make the genesis final. */
export const genesisRunnable: Policy = ({ node, consortium, genesis, statefulSet }) => {
  if (!consortium || statefulSet) return undefined;
  const fatal = consortium.status?.genesis?.verdicts?.filter(({ verdict }) => verdict === 'Fatal') ?? [];
  if (fatal.length > 0 && isProvisional(consortium)) {
    const list = fatal.slice(0, 4).map(({ setting, message }) => `${setting}: ${message}`);
    const message = `GoQuorum cannot run the imported genesis: ${list.join('; ')}. Correct spec.genesis.import of the Consortium.`;
    return stalled(reasons.GenesisInvalid, message, 'start');
  }
  if (!genesis?.effective?.requiresTessera || node.spec.tesseraRef) return undefined;
  return stalled(
    reasons.TesseraMismatch,
    'The genesis requires Tessera on every node, but this node has no spec.tesseraRef. See status.genesis.verdicts of the Consortium.',
    'start',
  );
};

/** Blocks the first start until adopted data is validated, as `geth init` would silently overwrite its settings. */
export const adoptedDataValid: Policy = (observation) => {
  const { node, genesis, adoption } = observation;
  if (!node.spec.adopt || !genesis || wasStarted(observation) || adoption?.kind === 'fits') return undefined;
  if (adoption?.kind === 'refused') return stalled(reasons.DataRefused, adoption.message, 'start');
  if (adoption?.kind === 'used') return waiting(reasons.DataInUse, adoption.message, 'start');
  return waiting(reasons.DataUnderProof, adoption?.message ?? 'The chain data is being validated.', 'start');
};

/** Blocks the first start until the Consortium confirms that its imported genesis is final. See `requestedGenesis`. */
export const genesisFinal: Policy = ({ consortium, genesisUnconfirmed, statefulSet }) => {
  if (!consortium || !genesisUnconfirmed || statefulSet) return undefined;
  const ready = getCondition(consortium.status?.conditions, 'GenesisReady');
  const detail = ready?.status === 'False' ? ` ${ready.message}` : '';
  return waiting(
    reasons.GenesisNotReady,
    `Consortium ${consortium.metadata.name} has not confirmed its imported genesis.${detail}`,
    'start',
  );
};
