import { randomBytes } from 'node:crypto';
import type { TestEntry } from '../../src/adapters/hsm/test-digests.ts';

/** As if an audit entry was written each time. For tests only. */
export const anyTestEntry: TestEntry = async () => Array.from({ length: 8 }, () => randomBytes(32));
