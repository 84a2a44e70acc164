import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { SendRequest } from './http-client.ts';
import { Introductions } from './introductions.ts';
import { encodePartyInfo, type PartyInfo } from './party-info.ts';

const log = pino({ level: 'silent' });
const own = { url: 'https://alpha:9000/', peers: [], keys: [{ key: 'YQ==', url: 'https://alpha:9000/' }] };
const bravo = { key: 'Yg==', url: 'https://bravo:9000/' };

/** Stand-in for bravo. It also lists charlie's key, which must be registered only from charlie's own response. */
const send: SendRequest = async (path) => ({
  status: 200,
  text:
    path === '/version/api'
      ? '["4.0"]'
      : JSON.stringify({ url: bravo.url, keys: [bravo, { key: 'Yw==', url: 'https://charlie:9000/' }] }),
});

it("registers each unknown peer's own keys, and again after Tessera has forgotten them", async () => {
  let known: PartyInfo = own;
  const introduce = vi.fn(async (other: PartyInfo) => {
    known = { ...own, keys: [...own.keys, ...other.keys] };
  });
  const p2p = { partyInfo: async () => known, introduce };
  const introductions = new Introductions({
    peers: [{ name: 'bravo', url: 'https://bravo:9000' }],
    p2p,
    clientFor: () => send,
    log,
  });
  expect(introductions.ensure(true)).toBe(false);
  await expect.poll(() => introductions.ensure(true)).toBe(true);
  expect(introduce.mock.calls).toEqual([[{ url: bravo.url, peers: [], keys: [bravo] }, ['4.0']]]);

  expect(introductions.ensure(false)).toBe(false);
  await expect.poll(() => introductions.ensure(true)).toBe(true);
  expect(introduce).toHaveBeenCalledTimes(1);

  known = own;
  expect(introductions.ensure(false)).toBe(false);
  await expect.poll(() => introductions.ensure(true)).toBe(true);
  expect(introduce).toHaveBeenCalledTimes(2);
});

it('registers a forgotten peer again at the next readiness probe', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const p2p = { partyInfo: async () => own, introduce: vi.fn(async () => {}) };
  const peers = [{ name: 'bravo', url: bravo.url }];
  const introductions = new Introductions({ peers, p2p, clientFor: () => send, log });
  await expect.poll(() => introductions.ensure(true)).toBe(true);
  // Probes are five seconds apart, and the first round took some of that.
  now.mockReturnValue(4_500);
  introductions.ensure(true);
  await expect.poll(() => p2p.introduce).toHaveBeenCalledTimes(2);
});

it('completes despite unreachable or rejected peers, and retries while the local Tessera is down', async () => {
  const partyInfo = vi
    .fn<() => Promise<PartyInfo | undefined>>()
    .mockResolvedValueOnce(undefined)
    .mockResolvedValue(own);
  const p2p = { partyInfo, introduce: () => Promise.reject(new Error('it answered 500')) };
  const peers = [
    { name: 'bravo', url: 'https://bravo:9000/' },
    { name: 'charlie', url: 'https://charlie:9000/' },
  ];
  const clients = (url: string): SendRequest =>
    url.includes('bravo') ? send : () => Promise.reject(new Error('ECONNREFUSED'));
  const introductions = new Introductions({ peers, p2p, clientFor: clients, log });
  await expect.poll(() => introductions.ensure(true)).toBe(true);
  expect(partyInfo).toHaveBeenCalledTimes(2);
});

it("encodes party info in Tessera's wire format", () => {
  const encoded = encodePartyInfo({
    url: 'https://b/',
    peers: ['https://c/'],
    keys: [{ key: 'AQI=', url: 'https://b/' }],
  });
  const number = (value: number) => value.toString(16).padStart(16, '0');
  const text = (value: string) => number(value.length) + Buffer.from(value).toString('hex');
  const expected = [
    text('https://b/'),
    number(1),
    number(2),
    '0102',
    text('https://b/'),
    number(1),
    text('https://c/'),
  ];
  expect(encoded.toString('hex')).toBe(expected.join(''));
});
