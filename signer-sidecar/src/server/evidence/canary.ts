import { randomBytes } from 'node:crypto';

/** A fake password, sent to the gateway with calls that must be refused. Self-tests check that it is stored nowhere. */
export const CANARY = `canary-${randomBytes(12).toString('hex')}`;
