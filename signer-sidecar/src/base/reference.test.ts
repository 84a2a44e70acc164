import { expect, test } from 'vitest';
import { newReference, reference } from './reference.ts';

test.each(['한', 'ệ', 'ü', 'ﬃ'])('accepts a new reference of 140 times %s', (character) => {
  expect(newReference.safeParse(character.repeat(140)).success).toBe(true);
});

test('refuses a new reference that decomposes to more than 420 characters, but still searches for it', () => {
  const ligatures = '\ufdfa'.repeat(24);
  expect([newReference, reference].map((schema) => schema.safeParse(ligatures).success)).toEqual([false, true]);
});
