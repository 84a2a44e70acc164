import { DIFFERENCES } from '@quorum-operator/tools/generate/method-differences.ts';
import { OFFERED_METHODS } from '@quorum-operator/tools/generate/methods.ts';
import { ZeroAddress } from 'ethers';
import { expect, test } from 'vitest';
import { type ChainFixture, casesOf } from './differential-cases.ts';

const cases = casesOf(new Proxy({} as ChainFixture, { get: () => ZeroAddress }));

test('the differential test calls every method that the gateway offers', () => {
  const called = new Set(cases.map(({ body }) => (body as { method?: string }).method));
  expect(OFFERED_METHODS.filter((method) => !called.has(method))).toEqual([]);
});

test('every documented difference has a request, except the two that apply to any error', () => {
  const covered = new Set<string | undefined>(cases.map(({ differs }) => differs?.id));
  expect(Object.keys(DIFFERENCES).filter((id) => !covered.has(id))).toEqual(['errorData', 'httpStatus']);
});
