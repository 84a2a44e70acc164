import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { TestChain } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';

/**
 * Starts anvil behind a proxy that mines only between requests. While anvil mines block N + 1, it can answer for block N
 * with the state of N + 1, which a statement would report as an unexplained difference.
 */
export async function startConsistentAnvil(isStalled: () => boolean): Promise<{ url: string; stop(): Promise<void> }> {
  const anvil = await TestChain.start('istanbul', ['--no-mining']);
  const requests: Promise<unknown>[] = [];
  let mining: Promise<unknown> | undefined;
  const timer = setInterval(() => {
    if (isStalled()) return;
    mining ??= Promise.allSettled(requests.splice(0))
      .then(() => anvil.rpc('evm_mine'))
      .finally(() => (mining = undefined));
  }, 1_000);
  const forward = async (body: string): Promise<string> => {
    await mining;
    return (await fetch(anvil.url, { method: 'POST', headers: { 'content-type': 'application/json' }, body })).text();
  };
  const server = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    try {
      const answer = forward(await text(request));
      requests.push(answer);
      response.setHeader('content-type', 'application/json').end(await answer);
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async stop() {
      clearInterval(timer);
      server.close().closeAllConnections();
      await mining;
      await anvil.stop();
    },
  };
}
