/**
 * Control target for the flood: drops every connection, as the gateway does for banned addresses. Prints its port, and
 * exits when stdin closes.
 */

import type { AddressInfo } from 'node:net';
import { BlockList, createServer } from 'node:net';

const allAddresses = new BlockList();
allAddresses.addSubnet('0.0.0.0', 0);
const server = createServer({ blockList: allAddresses }).listen(0, '127.0.0.1', () => {
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`);
});
process.stdin.resume().on('end', () => server.close());
