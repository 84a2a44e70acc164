import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { verifyAudit } from '@quorum-operator/common/formats/audit/verify.ts';
import { SigningKey } from 'ethers';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { KEY, TestLog } from '../../../test/audit/audit-fixture.ts';

const publicKey = KEY.publicKey;

function sample(): TestLog {
  const log = new TestLog();
  log.format1Entry('n1');
  log.format1Entry('n1');
  for (const writer of ['n1', 'n2', 'n1']) log.entry(writer);
  log.checkpoint();
  for (const writer of ['n2', 'n2', 'n1', 'n0']) log.entry(writer);
  log.checkpoint();
  log.entry('n2');
  log.checkpoint();
  log.entry('n1');
  log.entry('n2');
  log.end();
  return log;
}

const faultMessages = (report: { faults: { what: string }[] }) => report.faults.map(({ what }) => what).join('; ');

test('accepts an unmodified export, with or without a known checkpoint', async () => {
  const { lines, checkpoints } = sample();
  for (const lastCheckpoint of [undefined, ...checkpoints]) {
    const report = await verifyAudit(lines, { publicKey, lastCheckpoint });
    expect(report).toMatchObject({
      ok: true,
      faults: [],
      entries: 12,
      checkpoints: 3,
      uncovered: 2,
      last: { number: 3 },
    });
  }
});

test('accepts a partial export only with the checkpoint that precedes it', async () => {
  const { lines, checkpoints } = sample();
  const cut = lines.findIndex((line) => line.includes('"number":1,')) + 1;
  const since = checkpoints[0];
  expect(await verifyAudit(lines.slice(cut), { publicKey, since })).toMatchObject({ ok: true, checkpoints: 2 });
  expect(await verifyAudit([], { publicKey, since, lastCheckpoint: since })).toMatchObject({ ok: true, entries: 0 });
  expect((await verifyAudit(lines.slice(cut), { publicKey })).ok).toBe(false);
});

test('detects any single changed, moved, duplicated or removed line', async () => {
  const { lines, checkpoints } = sample();
  const lastCheckpoint = checkpoints.at(-1)!;
  // No checkpoint covers the last two entries, so their removal is undetectable.
  const covered = lines.length - 2;
  const at = fc.nat({ max: covered - 1 });
  const anywhere = fc.nat({ max: lines.length - 1 });
  const mutation = fc.oneof(
    at.map((index) => lines.toSpliced(index, 1)),
    anywhere.map((index) => lines.toSpliced(index, 0, lines[index]!)),
    fc
      .tuple(anywhere, anywhere)
      .filter(([from, to]) => from !== to)
      .map(([from, to]) => lines.toSpliced(from, 1).toSpliced(to, 0, lines[from]!)),
    fc
      .tuple(anywhere, fc.nat(), fc.nat({ max: 126 }))
      .map(([index, position, code]) => {
        const line = lines[index]!;
        const where = position % line.length;
        return lines.with(index, line.slice(0, where) + String.fromCharCode(code) + line.slice(where + 1));
      })
      .filter((mutated) => mutated.some((line, index) => line !== lines[index])),
    fc.tuple(anywhere, fc.nat(), fc.constantFrom(' ', '0', '"', 'a', ',')).map(([index, position, more]) => {
      const line = lines[index]!;
      const where = position % (line.length + 1);
      return lines.with(index, line.slice(0, where) + more + line.slice(where));
    }),
    fc.nat({ max: covered - 1 }).map((length) => lines.slice(0, length)),
  );
  await fc.assert(
    fc.asyncProperty(mutation, async (mutated) => {
      const report = await verifyAudit(mutated, { publicKey, lastCheckpoint });
      expect(report.ok).toBe(false);
      expect(report.faults[0]!.what).not.toBe('');
    }),
    { numRuns: 120 },
  );
}, 180_000);

test('reports the writer, sequence and kind of a fault', async () => {
  const { lines } = sample();
  const index = lines.findIndex((line) => line.includes('"sequence":2,') && line.includes('"writer":"n2"'));
  const verify = (changed: string[]) => verifyAudit(changed, { publicKey });
  const where = { line: index + 1, writer: 'n2', sequence: 2 };
  expect((await verify(lines.with(index, lines[index]!.replace('alice', 'mallo')))).faults).toEqual([
    { ...where, what: expect.stringMatching(/^changed: .*hash/) },
  ]);
  expect((await verify(lines.toSpliced(index, 1))).faults).toEqual([
    { ...where, sequence: 3, what: expect.stringMatching(/^missing .*: 2$/) },
  ]);
  const swapped = lines.with(index, lines[index + 1]!).with(index + 1, lines[index]!);
  expect(faultMessages(await verify(swapped))).toMatch(/^missing [^;]*: 2; doubled[^;]* 3$/);
});

test('detects a rewritten log with consistent hashes by its checkpoints', async () => {
  const forged = new TestLog();
  forged.entry('n1', '1000000');
  forged.entry('n1');
  forged.checkpoint(new SigningKey(`0x${'66'.repeat(32)}`));
  const honest = new TestLog();
  honest.entry('n1');
  honest.entry('n1');
  honest.checkpoint();
  const own = await verifyAudit(forged.end(), { publicKey });
  expect(faultMessages(own)).toMatch(/^invalid signature: [^;]*public key$/);
  const mixed = await verifyAudit([...forged.lines.slice(0, 2), honest.lines[2]!], { publicKey });
  expect(mixed.faults).toEqual([
    {
      line: 3,
      checkpoint: 1,
      writer: 'n1',
      sequence: 2,
      what: expect.stringMatching(/^changed: .*checkpoint/),
    },
  ]);
  const known = await verifyAudit(forged.lines, {
    publicKey: [publicKey, forged.checkpoints[0]!.checkpoint.signedBy.publicKey],
    lastCheckpoint: honest.checkpoints[0],
  });
  expect(faultMessages(known)).toMatch(/^[^;]*differs[^;]*known[^;]*$/);
});

test('detects truncation with the last known checkpoint and reports the missing entries', async () => {
  const { lines, checkpoints } = sample();
  const cut = lines.findIndex((line) => line.includes('"number":2,'));
  const short = lines.slice(0, cut + 1);
  expect((await verifyAudit(short, { publicKey })).ok).toBe(true);
  expect((await verifyAudit(short, { publicKey, lastCheckpoint: checkpoints[2] })).faults).toEqual([
    { line: short.length, checkpoint: 3, what: expect.stringMatching(/^cut off: .*known.* 3$/) },
    { line: short.length, writer: 'n2', sequence: 4, what: 'cut off: 4' },
  ]);
});

test('rejects a high-s signature, a wrong key and a forged known checkpoint', async () => {
  const { lines, checkpoints } = sample();
  const index = lines.findIndex((line) => line.includes('"number":3,'));
  const signed = checkpoints[2]!;
  const order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
  const s = (order - BigInt(`0x${signed.signature.slice(66, 130)}`)).toString(16).padStart(64, '0');
  const v = signed.signature.endsWith('1b') ? '1c' : '1b';
  const high = { ...signed, signature: signed.signature.slice(0, 66) + s + v };
  expect(faultMessages(await verifyAudit(lines.with(index, canonicalJson(high)), { publicKey }))).toContain(
    'invalid signature',
  );
  const other = new SigningKey(`0x${'55'.repeat(32)}`).publicKey;
  expect((await verifyAudit(lines, { publicKey: other })).faultsTotal).toBe(3);
  expect((await verifyAudit(lines, { publicKey: [other, publicKey] })).ok).toBe(true);
  expect(faultMessages(await verifyAudit(lines, { publicKey, lastCheckpoint: high }))).toContain(
    'lastCheckpoint: invalid signature',
  );
  for (const none of ['0x02ab', `0x04${'ab'.repeat(64)}`]) {
    await expect(verifyAudit(lines, { publicKey: none })).rejects.toThrow(`key: ${none.slice(0, 20)}`);
  }
});

test('rejects an empty export and an export without a checkpoint', async () => {
  expect(faultMessages(await verifyAudit([], { publicKey }))).toContain('no checkpoint');
  const log = new TestLog();
  log.entry('n1');
  expect(faultMessages(await verifyAudit(log.end(), { publicKey }))).toContain('no checkpoint');
});

test('canonical JSON does not depend on key order', () => {
  expect(canonicalJson({ b: [1, 'é\n', null], a: { z: true, y: undefined } })).toBe(
    '{"a":{"z":true},"b":[1,"é\\n",null]}',
  );
  // Only the outer keys are sorted here. Integer-like keys must sort as text, not in JavaScript's numeric order.
  expect(canonicalJson({ a: [{ 9: 1, 10: 2 }], b: { z: 1, y: 2 } })).toBe('{"a":[{"10":2,"9":1}],"b":{"y":2,"z":1}}');
  for (const value of [1.5, Number.NaN, -0, 2 ** 60, 1n, undefined])
    expect(() => canonicalJson(value)).toThrow('no canonical form');
  fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.oneof(fc.string(), fc.integer(), fc.boolean())), (value) => {
      const shuffled = Object.fromEntries(Object.entries(value).reverse());
      expect(canonicalJson(shuffled)).toBe(canonicalJson(value));
      expect(canonicalJson(JSON.parse(canonicalJson(value)))).toBe(canonicalJson(value));
    }),
  );
});
