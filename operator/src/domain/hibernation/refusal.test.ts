import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { expect, test } from 'vitest';
import { CONFIRM_HIBERNATION, hibernationRefusal } from './refusal.ts';

const addresses = (prefix: string, length: number) => Array.from({ length }, (_, at) => `0x${prefix}${at}`);

function network(hosted: number, remote: number, spec: object = {}, status: object = {}): Consortium {
  const local = addresses('a', hosted).map((address) => ({ organization: 'alpha', node: address, address }));
  return {
    metadata: { name: 'demo' },
    spec: {
      environment: 'Development',
      hibernate: true,
      organizations: [{ name: 'alpha', hosted: true }, ...(remote > 0 ? [{ name: 'bravo', hosted: false }] : [])],
      validators: [
        ...local.map(({ organization, node }) => ({ organization, node })),
        ...addresses('B', remote).map((address) => ({ organization: 'bravo', address })),
      ],
      ...spec,
    },
    status: { observedGeneration: 1, validators: local, ...status },
  } as Consortium;
}

test.each([
  [4, 0, undefined],
  [3, 1, 'HibernationRefused'],
  [2, 2, 'HibernationRefused'],
  [1, 3, undefined],
  [3, 4, 'HibernationRefused'],
  [2, 5, undefined],
  [0, 4, undefined],
])('with %i hosted and %i remote validators, the refusal is %s', (hosted, remote, reason) => {
  expect(hibernationRefusal(network(hosted, remote))?.reason).toBe(reason);
});

test("refuses while the chain's set lacks the declared remote validators that would make a quorum", () => {
  const refusal = (remote: number) =>
    hibernationRefusal(network(1, 3, {}, { validatorSet: ['0xa0', ...addresses('b', remote)] }))?.reason;
  expect([refusal(1), refusal(3)]).toEqual(['HibernationRefused', undefined]);
});

test('counts a hosted node that the chain has as a validator, although the spec omits it', () => {
  const members = network(0, 1, { validators: [] }, { validatorSet: addresses('b', 4) });
  const nodes = addresses('B', 2).map((address) => ({ status: { address } }) as QuorumNode);
  expect(hibernationRefusal(members)).toBeUndefined();
  expect(hibernationRefusal(members, nodes)?.reason).toBe('HibernationRefused');
});

test('allows a network without remote organizations whose validator set has a lost key', () => {
  expect(hibernationRefusal(network(3, 0, {}, { validatorSet: addresses('a', 4) }))).toBeUndefined();
});

test.each([
  [4, 0, undefined, 'HibernationNeedsConfirmation'],
  [4, 0, 'true', 'HibernationNeedsConfirmation'],
  [4, 0, 'demo', undefined],
  [2, 2, 'demo', 'HibernationRefused'],
])(
  'in Production with %i hosted and %i remote validators, confirmation %s gives %s',
  (hosted, remote, value, reason) => {
    const metadata = { name: 'demo', annotations: value === undefined ? undefined : { [CONFIRM_HIBERNATION]: value } };
    const production = { ...network(hosted, remote, { environment: 'Production' }), metadata };
    expect(hibernationRefusal(production)?.reason).toBe(reason);
  },
);

test('refuses nothing without spec.hibernate, or once the hibernation has begun', () => {
  expect(hibernationRefusal(network(2, 2, { hibernate: false }))).toBeUndefined();
  expect(hibernationRefusal(network(2, 2, {}, { hibernation: { phase: 'Stopping' } }))).toBeUndefined();
});

test.each([
  ['a refused request', true, {}, false],
  ['a new Consortium', true, { observedGeneration: -1 }, true],
  ['a Consortium whose waking has not begun', false, { hibernation: { phase: 'Stopped' } }, true],
])('holds the workloads of %s: spec %s, status %j gives %s', (_, hibernate, status, expected) => {
  expect(isHibernating(network(4, 0, { hibernate }, status))).toBe(expected);
});
