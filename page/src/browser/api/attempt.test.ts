import { afterEach, expect, test, vi } from 'vitest';
import { type Attempt, sendAttempt } from './attempt.ts';
import { Api, Secret } from './client.ts';
import type { TabStore } from './tab-store.ts';

const terms = {
  account: '0xa',
  receiver: '0xb',
  token: '0xc',
  amount: '9007199254740993',
  reference: 'r',
  sendReference: true,
  privateFor: ['key'],
};
const attempt = {
  idempotencyKey: 'one',
  accept: ['own_account'],
  terms: { ...terms, dryRun: true, recipientName: 'Acme' },
} as Attempt;

const problem = (status: number, reason: string) => () =>
  Response.json({ type: `urn:quorum-operator:problem:${reason}`, status, reason }, { status });
const RESPONSES = {
  paid: () => Response.json({ id: '1', state: 'mined' }),
  lost: () => Promise.reject(new TypeError('Failed to fetch')),
  cutOff: () => new Response('{"id":'),
  foreignSuccess: () => Response.json({ ok: true }),
  foreignRefusal: () => Response.json({ status: 403 }, { status: 403 }),
  unknown: problem(500, 'outcome_unknown'),
  refused: problem(403, 'policy_refused'),
  reverted: problem(422, 'reverted'),
  oldToken: problem(401, 'invalid_token'),
  oldSession: problem(401, 'session_invalid'),
};
type Name = keyof typeof RESPONSES;

function gateway(responses: Name[]) {
  const requests: object[] = [];
  vi.stubGlobal('fetch', async (_: string, { headers, body }: { headers: string[][]; body: string }) => {
    const count = requests.push({ ...Object.fromEntries(headers), body: JSON.parse(body) });
    return RESPONSES[responses[count - 1]!]();
  });
  let stored: Attempt | undefined;
  const store: TabStore<Attempt> = {
    read: () => stored,
    write: (value) => (stored = value),
    clear: () => (stored = undefined),
  };
  const api = new Api(new Secret(async () => 'new', 'old'), new Secret(async () => 'new', 'old'));
  return { requests, store, send: () => sendAttempt(api, store, attempt) };
}

afterEach(() => void vi.unstubAllGlobals());

test.each<[Name[], string]>([
  [['paid'], 'known'],
  [['refused'], 'known'],
  [['cutOff'], 'unknown'],
  [['foreignSuccess'], 'unknown'],
  [['foreignRefusal'], 'unknown'],
  [['unknown'], 'unknown'],
  [['lost', 'refused'], 'unknown'],
  [['lost', 'reverted'], 'known'],
  [['lost', 'paid'], 'known'],
])('after the responses %j, the outcome is %s', async (responses, outcome) => {
  const { store, send } = gateway(responses);
  for (const _ of responses) await send().catch(() => undefined);
  expect(store.read() ? 'unknown' : 'known').toBe(outcome);
});

test('sends the confirmed terms with the same key after renewing the token and the session', async () => {
  const { requests, send } = gateway(['oldToken', 'oldSession', 'paid']);
  await send();
  expect(requests).toEqual(
    Array(3).fill(
      expect.objectContaining({
        'idempotency-key': 'one',
        body: { ...terms, accept: ['own_account'], keyGenerated: true, wait: 5 },
      }),
    ),
  );
  expect(requests[2]).toMatchObject({ authorization: 'Bearer new', 'quorum-session': 'new' });
});

test('reports a refusal of the renewed token', async () => {
  await expect(gateway(['oldToken', 'oldToken', 'paid']).send()).rejects.toMatchObject({
    problem: { reason: 'invalid_token' },
  });
});
