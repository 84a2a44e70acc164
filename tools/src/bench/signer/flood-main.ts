/**
 * A flood, in a process of its own so that its CPU is nobody else's: requests without a token, with none that is valid, and handshakes
 * that lead to nothing, as fast as the door takes them or PER-SECOND. `flood-main.ts PORT CA-FILE [PER-SECOND]`; ends with its input, and
 * writes what it did.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

const CONNECTIONS = 32;
/** Senders, each with an address of its own. */
const ADDRESSES = 8;
/** A connection that is dropped is tried again after this long: who is refused at once has nothing else to wait for. Milliseconds. */
const AGAIN_MS = 5;

const [port, caFile, perSecond] = process.argv.slice(2);
const ca = readFileSync(caFile!, 'utf8');
const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_sendTransaction', params: [{}] });
const counts = { tried: 0, answered: 0, dropped: 0 };
let running = true;
let nextAt = performance.now();

/** Waits for its turn where there is a pace. */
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
      setTimeout(resolve, AGAIN_MS);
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
