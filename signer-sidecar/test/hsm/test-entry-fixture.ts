import { randomBytes } from 'node:crypto';
import type { TestEntry } from '../../src/adapters/hsm/test-digests.ts';

/** A TestEntry that returns random digests without writing an audit entry. */
export const anyTestEntry: TestEntry = async () => Array.from({ length: 8 }, () => randomBytes(32));
