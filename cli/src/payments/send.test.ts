import { expect, test } from 'vitest';
import { ForeignResponseError, GatewayError, NoResponseError } from '../gateway/client.ts';
import type { Transfer } from '../gateway/responses.ts';
import { untilSettled } from './send.ts';

const responses: Record<string, Error | undefined> = {
  mined: undefined,
  unreachable: new Error('cannot be reached'),
  lost: new NoResponseError('https://gateway', new Error('socket hang up')),
  outcome_unknown: new GatewayError(500, { reason: 'outcome_unknown' }),
  invalid_token: new GatewayError(401, { reason: 'invalid_token' }),
  proxy_504: new ForeignResponseError(504),
  proxy_401: new ForeignResponseError(401),
  reverted: new GatewayError(422, { reason: 'reverted' }),
};

test.each([
  [['unreachable'], 'Error'],
  [['invalid_token'], 'GatewayError'],
  [['lost', 'unreachable', 'mined'], 'mined'],
  [['outcome_unknown', 'mined'], 'mined'],
  [['proxy_504', 'mined'], 'mined'],
  [['proxy_504', 'proxy_504', 'proxy_504'], 'UnknownOutcomeError'],
  [['proxy_504', 'invalid_token'], 'UnknownOutcomeError'],
  [['proxy_401'], 'UnknownOutcomeError'],
  [['lost', 'reverted'], 'GatewayError'],
  [['lost', 'invalid_token'], 'UnknownOutcomeError'],
  [['lost', 'unreachable', 'unreachable'], 'UnknownOutcomeError'],
  [['outcome_unknown', 'lost', 'outcome_unknown'], 'UnknownOutcomeError'],
])('ends the attempts %j with %s', async (attempts, expected) => {
  let sent = 0;
  const send = async (): Promise<Transfer> => {
    const error = responses[attempts[sent++]!];
    if (error !== undefined) throw error;
    return { state: 'mined' } as Transfer;
  };
  const result = await untilSettled(send, 0).then(
    ({ state }) => state,
    ({ name }: Error) => name,
  );
  expect([result, sent]).toEqual([expected, attempts.length]);
});
