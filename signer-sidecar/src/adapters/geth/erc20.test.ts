import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { reference } from '../../base/reference.ts';
import { balanceOf, referenceIn, tokenCall, tokenCallData } from './erc20.ts';
import { UpstreamRpcError } from './node-errors.ts';

const call = { recipient: `0x${'44'.repeat(20)}`, amount: 7n };
const PLAIN = tokenCallData(call);
const MARKER = '7061796d656e742d7265666572656e63652d7631';
const SENT = `${PLAIN}494e562d3437313100000000${MARKER}`;

describe('a reference in calldata', () => {
  it('has the documented form', () => {
    expect(tokenCallData(call, 'INV-4711')).toBe(SENT);
  });

  it.each(['0', 'x'.repeat(12), 'x'.repeat(13), '請'.repeat(140), '💶'.repeat(70), 'payment-reference-v1'])(
    'is read back from a transfer and a mint (%#)',
    (text) => {
      expect(referenceIn(tokenCallData(call, text))).toBe(text);
      expect(referenceIn(tokenCallData({ ...call, operation: 'mint' }, text))).toBe(text);
    },
  );

  it('changes neither the arguments nor the last 20 bytes, whatever its text', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme', maxLength: 140, size: 'max' }), (input) => {
        const text = reference.safeParse(input).data;
        fc.pre(text !== undefined);
        const data = tokenCallData(call, text);
        expect([referenceIn(data), tokenCall(data), data.slice(-40)]).toEqual([text, call, MARKER]);
      }),
    );
  });

  it.each(
    Object.entries({
      'a plain transfer': PLAIN,
      'an amount that ends like the marker': PLAIN.slice(0, -40) + MARKER,
      'another function': SENT.replace('a9059cbb', '095ea7b3'),
      'an address with dirty padding': SENT.replace('a9059cbb00', 'a9059cbb01'),
      'an address in place of the marker': SENT.replace(MARKER, '55'.repeat(20)),
      'bytes after the marker': `${SENT}00`,
      'too little padding': SENT.replace(`00${MARKER}`, MARKER),
      'a further word of padding': SENT.replace(MARKER, '00'.repeat(32) + MARKER),
      'invalid UTF-8': SENT.replace('494e', 'c0af'),
      'empty text': tokenCallData(call, ''),
      'a NUL': tokenCallData(call, 'a\0b'),
      'an escape sequence': tokenCallData(call, 'a\x1b[2J'),
      'a direction override': tokenCallData(call, 'a\u202eb'),
      'a leading space': tokenCallData(call, ' a'),
      'text that is not NFC': tokenCallData(call, 'e\u0301'),
      '141 characters': tokenCallData(call, 'x'.repeat(141)),
    }),
  )('is not found in calldata with %s', (_, data) => {
    expect(referenceIn(data)).toBeUndefined();
  });
});

it.each([
  ['execution reverted', 'not_a_token', false],
  ['invalid opcode: INVALID', 'not_a_token', false],
  ['stack underflow (0 <=> 1)', 'not_a_token', false],
  ['header not found', 'node_unavailable', true],
  ['missing trie node 1f (path )', 'node_unavailable', true],
  ['execution aborted (timeout = 5s)', 'node_unavailable', true],
])('reports the error "%s" of a balance read as %s', async (message, reason, retryable) => {
  const chain = { call: () => Promise.reject(new UpstreamRpcError('eth_call', { code: -32000, message })) };
  await expect(balanceOf(chain as never, call.recipient, call.recipient)).rejects.toMatchObject({
    data: { reason, retryable },
  });
});
