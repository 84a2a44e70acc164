/** Child process of network-fixture.ts. Reads a request from stdin and writes the keys to stdout. */
import { text } from 'node:stream/consumers';
import type { RequestedKey } from '@quorum-operator/common/contracts/token-file.ts';
import { findSlot, login, openModule } from '../../src/adapters/hsm/module.ts';
import { ensureKeys } from '../../src/features/hsm-tokens/ensure-keys.ts';

interface Request {
  modulePath: string;
  token: { label: string; serial: string };
  pin: string;
  keys: RequestedKey[];
}

const { modulePath, token, pin, keys } = JSON.parse(await text(process.stdin)) as Request;
const module = openModule(modulePath);
const session = login(await findSlot(module, token, 1), pin);
console.log(JSON.stringify(ensureKeys(session, keys, [], false).keys));
module.finalize();
