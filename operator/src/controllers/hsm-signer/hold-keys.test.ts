import { HOLD_KEYS_ANNOTATION } from '@quorum-operator/common/contracts/signer-check.ts';
import { expect, it } from 'vitest';
import { createdToken, knownStatus, observation, pins, signer } from '../../../test/hsm-signer/fixtures.ts';
import { decide, tokenStep } from './decide.ts';

const grown = {
  signer: signer({ keys: [{ name: 'default' }, { name: 'new' }] }, knownStatus),
  token: createdToken,
  pin: pins,
};

it.each([
  ['true', 'a new signer', { signer: signer() }, 'none'],
  ['false', 'a new signer', { signer: signer() }, 'make'],
  ['true', 'a signer with keys', grown, 'make'],
])('annotation hold-keys: %j holds the token Job only if true and no keys exist (%s)', (value, _, changes, step) => {
  const metadata = { ...changes.signer.metadata, annotations: { [HOLD_KEYS_ANNOTATION]: value } };
  const held = observation({ ...changes, signer: { ...changes.signer, metadata } });
  expect(tokenStep(held, decide(held), new Date(0)).kind).toBe(step);
});
