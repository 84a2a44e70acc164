import { blockAge, freshBlockLimit } from '../../../domain/consensus/block-age.ts';
import {
  type Control,
  fail,
  failUnmetRequirement,
  listed,
  MAX_AGE,
  notApplicable,
  pass,
  pending,
  type Verdict,
} from '../control.ts';
import type { Observations, OrganizationObservation } from '../observations.ts';
import { unknownIfSilent } from '../silence.ts';
import { settingsOf } from './client-metrics.ts';
import { addressOf, atHead, readAll, reported } from './lookups.ts';

export const consortiumSla: Control = {
  id: 'consortium.sla',
  sentence: 'Members provide a reasonable service level.',
  enforcedBy:
    'Each organization declares its availability in organizations[].sla.availability. Disruption budgets and rollouts never stop more validators than the network tolerates losing.',
  notObserved: 'Availability before the most recent blocks. The availability of member nodes, gateways and Tessera.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { Organization: verify },
};

/** In percent. Consensus needs two thirds of the validators at all times. */
const MIN_AVAILABILITY = 67;

function verify({ name, declared }: OrganizationObservation, observed: Observations): Verdict {
  const own = validatorsOf(name, observed);
  if (own.length === 0) return notApplicable('the organization has no validator');
  const target = declared.sla?.availability;
  if (target === undefined) {
    return failUnmetRequirement(
      'declarations',
      'the organization declares no service level',
      'Set organizations[].sla.availability, in percent.',
    );
  }
  if (Number(target) < MIN_AVAILABILITY) {
    const remedy = `Set organizations[].sla.availability to ${MIN_AVAILABILITY} or more. It is a percentage, such as 99.9.`;
    return fail(`the promised availability of ${target} % is too low for consensus`, remedy);
  }
  const status = readAll(observed.nodes, (node) => node.status, 'the sealing activity');
  if (!status.known) return status.verdict;
  const counting = atHead(status.value.filter(({ value }) => value.sealers && value.sealersWindow));
  if (counting === undefined)
    return unknownIfSilent(
      observed.nodes,
      fail('no node reports sealing statistics (istanbul_status)', 'Check why geth does not answer.', '', status.at),
    );
  const silent = own.filter(({ address }) => address === undefined).map(({ name: validator }) => validator);
  if (silent.length > 0)
    return unknownIfSilent(
      observed.nodes.filter((node) => node.organization === name && silent.includes(node.name)),
      pending('a validator does not report its address', 'Check why geth does not answer.', listed(silent), status.at),
    );
  const { sealers = {}, sealersWindow = 0, validators = [], blockNumber } = counting.value;
  // Sealing statistics are meaningless if the latest block is old.
  const { spec } = observed.consortium.declared;
  const isFresh =
    (blockAge(counting.value) ?? Infinity) <= freshBlockLimit({ spec }, blockNumber, settingsOf(counting.of, observed));
  if (!isFresh) {
    const remedy =
      'Check condition ChainProgressing of the Consortium. Too few validators are sealing, or they cannot reach each other.';
    return fail('the chain produces no blocks', remedy, `block ${blockNumber}`, status.at);
  }
  const turns = sealersWindow / Math.max(1, validators.length);
  // The window cuts through rotations, so each validator is allowed one missing turn.
  const shares = own.map(({ address = '' }) => {
    const sealed = sealers[address] ?? 0;
    return { address, percent: Math.min(100, (100 * Math.min(turns, sealed + 1)) / Math.max(1, turns)), sealed };
  });
  const evidence = listed(
    shares.map(({ address, sealed }) => `${address} sealed ${sealed} of ${turns.toFixed(1)} turns`),
  );
  if (turns < 1)
    return fail('there are too few blocks to measure sealing', 'Wait for more blocks.', evidence, status.at);
  const under = shares.filter(({ percent }) => percent < Number(target));
  if (under.length > 0) {
    const remedy = 'Check condition Sealing of its validators.';
    return fail(`validators seal less than the promised ${target} % of their turns`, remedy, evidence, status.at);
  }
  return pass(`its validators seal at least ${target} % of their turns`, evidence, status.at);
}

interface Validator {
  readonly name: string;
  /** Lower case. Undefined while geth does not report it. */
  readonly address: string | undefined;
}

/** Returns the organization's validators that have a declared address, or run in this cluster and are declared or in the set. */
function validatorsOf(organization: string, observed: Observations): Validator[] {
  const declared = observed.consortium.declared.spec.validators.flatMap(
    ({ organization: of, node: name = '', address }) => {
      if (of !== organization) return [];
      if (address !== undefined) return [{ name, address: address.toLowerCase() }];
      const node = observed.nodes.find((one) => one.organization === organization && one.name === name);
      return node === undefined ? [] : [{ name, address: addressOf(node) }];
    },
  );
  const undeclared = observed.nodes
    .filter((node) => node.organization === organization && reported(node).validators?.includes(addressOf(node) ?? ''))
    .map((node) => ({ name: node.name, address: addressOf(node) }))
    .filter(({ address }) => !declared.some((one) => one.address === address));
  return [...declared, ...undeclared];
}
