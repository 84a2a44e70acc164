import { randomBytes } from 'node:crypto';

/** A password of nobody. It is shown to the door with each call that must be refused, and must be found nowhere afterwards. */
export const CANARY = `canary-${randomBytes(12).toString('hex')}`;
