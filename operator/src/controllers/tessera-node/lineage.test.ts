import { constants, generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { MAX_KEYS } from '@quorum-operator/common/api/tessera-node.ts';
import { OAEP_HASH, openKey, type SealedKey } from '@quorum-operator/common/formats/sealed-key.ts';
import { describe, expect, it } from 'vitest';
import { pod } from '../../../test/quorum-node/testing.ts';
import { keyReading, observe, postgresReading, tesseraNode } from '../../../test/tessera-node/testing.ts';
import type { KeyInUse } from '../../domain/tessera/gather-keys.ts';
import { generationOf, ROTATE_KEY_ANNOTATION } from '../../domain/tessera/key-names.ts';
import { generateTesseraKey } from '../../domain/tessera/keys.ts';
import { keySecret, sealedKeySecret } from '../../domain/tessera/secrets.ts';
import { rotationProblem } from './decide-keys.ts';
import { keysAtStart, keysInUse, rotationsDue, secondsUntilRotation } from './lineage.ts';
import type { TesseraObservation } from './observation.ts';
import { payloadAnnotations } from './payloads.ts';
import { parentOf } from './plan.ts';

const now = new Date('2026-03-01T12:00:00Z');
const sealed = { name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } };
const second = { name: 'second', secretRef: { name: 'k2', generate: true } };
const reading = (change: Partial<KeyInUse> = {}): KeyInUse => ({
  ...keyReading,
  source: 'hsmSealed',
  createdAt: '2025-03-02T12:00:00Z',
  ...change,
});

function rotating(
  keys: TesseraObservation['keys'],
  { requested, spec = {} }: { requested?: string; spec?: Record<string, unknown> } = {},
): TesseraObservation {
  const tessera = tesseraNode({ keys: [sealed, second], ...spec });
  if (requested) tessera.metadata.annotations = { [ROTATE_KEY_ANNOTATION]: requested };
  return observe({ tessera, keys });
}

const other = reading({ name: 'second', lineage: 'second', source: 'secretRef', secretName: 'k2' });
const due = (observation: TesseraObservation) =>
  rotationsDue(observation, now).map(({ lineage, generation }) => [lineage, generation]);

describe('key rotation', () => {
  it('rotates every key once per annotation value', () => {
    expect(due(rotating([reading(), other], { requested: 'now' }))).toEqual([
      ['default', 2],
      ['second', 2],
    ]);
    const rotatedKey = reading({ name: 'default-g2', generation: 2, rotatedFor: 'now' });
    expect(due(rotating([reading(), rotatedKey, other], { requested: 'now' }))).toEqual([['second', 2]]);
    expect(due(rotating([reading(), rotatedKey, other], { requested: 'again' }))).toEqual([
      ['default', 3],
      ['second', 2],
    ]);
  });

  it('rotates only the key that the annotation names', () => {
    expect(due(rotating([reading(), other], { requested: 'second@2026' }))).toEqual([['second', 2]]);
  });

  it('rotates by the age of the newest generation', () => {
    const spec = { keyRotation: { scheduleDays: 364 } };
    expect(due(rotating([reading(), { ...other, createdAt: '2026-02-01T00:00:00Z' }], { spec }))).toEqual([
      ['default', 2],
    ]);
    const young = reading({ name: 'default-g2', generation: 2, createdAt: '2026-02-28T12:00:00Z' });
    expect(due(rotating([reading(), young], { spec }))).toEqual([]);
    expect(due(rotating([reading(), other], { spec: { keyRotation: { scheduleDays: 365 } } }))).toEqual([]);
    expect(secondsUntilRotation(rotating([reading(), young], { spec }), now)).toBe(363 * 86_400);
  });

  it('skips an entry that has lost a key', () => {
    const gone = {
      ...reading({ name: 'default-g2', generation: 2 }),
      kind: 'missing',
      generate: true,
      secretName: 's',
    } as const;
    expect(due(rotating([reading(), gone, other], { requested: 'now' }))).toEqual([['second', 2]]);
  });

  it('stops at the maximum number of keys', () => {
    const many = Array.from({ length: MAX_KEYS }, (_, index) =>
      reading({ name: `default-g${index + 1}`, generation: index + 1 }),
    );
    const full = rotating(many, { requested: 'now', spec: { keys: [sealed] } });
    expect(due(full)).toEqual([]);
    expect(rotationProblem(full)).toContain('32 keys');
  });

  it('explains that it cannot rotate a user-supplied or unknown key', () => {
    const own = { name: 'own', secretRef: { name: 'x' } };
    const observation = rotating([reading({ name: 'own', lineage: 'own', source: 'secretRef' })], {
      requested: 'now',
      spec: { keys: [own] },
    });
    expect(due(observation)).toEqual([]);
    expect(rotationProblem(observation)).toMatch(/vault.*Secret \(own\)/);
    expect(rotationProblem(rotating([reading(), other], { requested: 'nope@1' }))).toContain('nope');
    expect(rotationProblem(rotating([reading(), other], { requested: 'now' }))).toBeUndefined();
  });
});

describe('the keys in use', () => {
  const key = (name: string, lineage = name) =>
    reading({ name, lineage, generation: generationOf(name).generation, publicKey: name });
  const podWith = (...keys: string[]) => {
    const { metadata, ...rest } = pod();
    return { ...rest, metadata: { ...metadata, annotations: payloadAnnotations({ database: 'shared', keys }) } };
  };
  const rotated = [key('default'), key('default-g2', 'default'), key('second')];

  /** Returns the names of the current keys, the decrypt-only keys, and the keys in startup order. */
  function use(pods: TesseraObservation['pods'], change: Partial<TesseraObservation> = {}) {
    const observation = { ...rotating(rotated), database: postgresReading(), pods, ...change };
    const { current, decrypting } = keysInUse(observation);
    return [current, decrypting, keysAtStart(observation)].map((keys) => keys.map(({ name }) => name).join(' '));
  }

  it('uses the newest key of each entry at the first start, and older keys only to decrypt', () => {
    expect(use([])).toEqual(['default-g2 second', 'default', 'default-g2 second default']);
  });

  it('include a new key as sender only after every pod has loaded it', () => {
    const [before, between] = [podWith('default', 'second'), podWith('default', 'default-g2', 'second')];
    const held = ['default second', 'default-g2', 'default default-g2 second'];
    expect(use([before, before])).toEqual(held);
    expect(use([between, before])).toEqual(held);
    const sends = ['default-g2 second', 'default', 'default-g2 second default'];
    expect(use([between, between])).toEqual(sends);
    expect(use([podWith('default-g2', 'second', 'default'), between])).toEqual(sends);
  });

  it('uses the newest key that all pods have when a second rotation overlaps', () => {
    const keys = [...rotated.slice(0, 2), key('default-g3', 'default'), key('second')];
    const pods = [podWith('default', 'default-g2', 'second')];
    expect(use(pods, { keys })[0]).toBe('default-g2 second');
  });

  it('include a new first entry as sender only after every pod has loaded it', () => {
    const tessera = tesseraNode({ keys: [second, sealed] });
    const change = { tessera, keys: [key('second'), key('default')] };
    expect(use([podWith('default')], change)).toEqual(['default', 'second', 'default second']);
    expect(use([podWith('default', 'second')], change)).toEqual(['second default', '', 'second default']);
  });

  it('keep their startup order when a key other than the default sender becomes current', () => {
    const keys = [key('default'), key('second'), key('second-g2', 'second')];
    const [, , first] = use([podWith('default', 'second')], { keys });
    const [current, , then] = use([podWith(...first!.split(' '))], { keys });
    expect([current, then]).toEqual(['default second-g2', first]);
  });

  it('switch to the newest at once when no pod has any remaining key', () => {
    expect(use([podWith('gone')])[0]).toBe('default-g2 second');
  });

  it('start with the new sender at once with an embedded database, but publish it only after the restart', () => {
    const database = { kind: 'embedded', hasPassword: true } as const;
    expect(use([podWith('default', 'second')], { database })).toEqual([
      'default second',
      'default-g2',
      'default-g2 second default',
    ]);
  });
});

it("a key's name encodes its entry and generation, and the suffix is reserved", () => {
  expect(generationOf('a-b-g12')).toEqual({ lineage: 'a-b', generation: 12 });
  expect(generationOf('a-g')).toEqual({ lineage: 'a-g', generation: 1 });
  expect(() => tesseraNode({ keys: [{ name: 'a-g2', secretRef: { name: 'x' } }] })).toThrow(/-g and a number/);
});

describe('the Secret of a generated key', () => {
  const parent = parentOf(observe());
  const options = { secretName: 's', name: 'default-g2', lineage: 'default', request: 'now' };

  it('holds only ciphertext when sealed, which the sealing key decrypts', () => {
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 3072 });
    const key = generateTesseraKey();
    const pem = publicKey.export({ format: 'pem', type: 'spki' }).toString();
    const secret = sealedKeySecret(parent, options, key, pem);
    expect(secret.immutable).toBe(true);
    expect(secret.metadata.ownerReferences).toBeUndefined();
    const text = Buffer.from(secret.data!['default-g2.json']!, 'base64').toString();
    expect(text).not.toContain(key.privateKey.toString('base64'));
    expect(Object.keys(secret.data!)).toEqual(['default-g2.json']);
    const found = JSON.parse(text) as SealedKey;
    expect(found).toMatchObject({ organization: 'alpha', tesseraNode: 'alpha-tessera', name: 'default-g2' });
    const padding = constants.RSA_PKCS1_OAEP_PADDING;
    const aes = privateDecrypt(
      { key: privateKey, padding, oaepHash: OAEP_HASH },
      Buffer.from(found.wrappedKey, 'base64'),
    );
    expect(openKey(found, aes)).toEqual(key.privateKey);
  });

  it("builds an immutable Secret that records an unsealed key's entry and rotation request", () => {
    expect(keySecret(parent, options, generateTesseraKey())).toMatchObject({
      immutable: true,
      metadata: {
        annotations: { 'quorum-operator.io/rotated-for': 'now' },
        labels: { 'quorum-operator.io/tessera-key': 'default' },
      },
    });
  });
});
