/**
 * Floods the gateway with requests that have no token or an invalid one, at full speed or at PER-SECOND. It is a
 * separate process so that its CPU time is counted separately. Usage: `flood-main.ts PORT CA-FILE [PER-SECOND]`. Prints
 * its counts and exits when stdin closes.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

const CONNECTIONS = 32;
/** Number of distinct source addresses. */
const ADDRESSES = 8;
/** Delay before retrying a dropped connection, which would otherwise be a busy loop. */
const RETRY_MS = 5;

const [port, caFile, perSecond] = process.argv.slice(2);
const ca = readFileSync(caFile!, 'utf8');
const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_sendTransaction', params: [{}] });
const counts = { tried: 0, answered: 0, dropped: 0 };
let running = true;
let nextAt = performance.now();

/** Waits for the next slot if the flood is rate-limited. */
async function turn(): Promise<void> {
  if (perSecond === undefined) return;
  const wait = nextAt - performance.now();
  nextAt += 1000 / Number(perSecond);
  if (wait > 0) await sleep(wait);
}

function once(agent: Agent, address: string, index: number): Promise<void> {
  const token = index % 3 === 0 ? {} : { authorization: `Bearer e30.${randomBytes(40).toString('base64url')}.e30` };
  return new Promise((resolve) => {
    counts.tried += 1;
    const outgoing = request(
      {
        host: '127.0.0.1',
        localAddress: address,
        port: Number(port),
        servername: 'localhost',
        ca,
        method: 'POST',
        agent,
        headers: { 'content-type': 'application/json', 'content-length': body.length, ...token },
      },
      (response) => {
        counts.answered += 1;
        response.resume().on('close', resolve);
      },
    );
    outgoing.on('error', () => {
      counts.dropped += 1;
      setTimeout(resolve, RETRY_MS);
    });
    outgoing.end(body);
  });
}

async function sender(at: number): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (let index = 0; running; index += 1) {
    await turn();
    await once(agent, `127.0.9.${(at % ADDRESSES) + 1}`, index);
  }
  agent.destroy();
}

process.stdin.resume().on('end', () => {
  running = false;
});
await Promise.all(Array.from({ length: CONNECTIONS }, (_, at) => sender(at)));
const { user, system } = process.cpuUsage();
process.stdout.write(JSON.stringify({ ...counts, cpuSeconds: (user + system) / 1e6 }));
