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
import { frameOf } from './plan.ts';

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
  { asked, spec = {} }: { asked?: string; spec?: Record<string, unknown> } = {},
): TesseraObservation {
  const tessera = tesseraNode({ keys: [sealed, second], ...spec });
  if (asked) tessera.metadata.annotations = { [ROTATE_KEY_ANNOTATION]: asked };
  return observe({ tessera, keys });
}

const other = reading({ name: 'second', lineage: 'second', source: 'secretRef', secretName: 'k2' });
const due = (observation: TesseraObservation) =>
  rotationsDue(observation, now).map(({ lineage, generation }) => [lineage, generation]);

describe('a new key is made', () => {
  it('of every key when the annotation says so, and once a value', () => {
    expect(due(rotating([reading(), other], { asked: 'now' }))).toEqual([
      ['default', 2],
      ['second', 2],
    ]);
    const made = reading({ name: 'default-g2', generation: 2, rotatedFor: 'now' });
    expect(due(rotating([reading(), made, other], { asked: 'now' }))).toEqual([['second', 2]]);
    expect(due(rotating([reading(), made, other], { asked: 'again' }))).toEqual([
      ['default', 3],
      ['second', 2],
    ]);
  });

  it('of one key when the annotation names it', () => {
    expect(due(rotating([reading(), other], { asked: 'second@2026' }))).toEqual([['second', 2]]);
  });

  it('by age, counted from the newest', () => {
    const spec = { keyRotation: { scheduleDays: 364 } };
    expect(due(rotating([reading(), { ...other, createdAt: '2026-02-01T00:00:00Z' }], { spec }))).toEqual([
      ['default', 2],
    ]);
    const young = reading({ name: 'default-g2', generation: 2, createdAt: '2026-02-28T12:00:00Z' });
    expect(due(rotating([reading(), young], { spec }))).toEqual([]);
    expect(due(rotating([reading(), other], { spec: { keyRotation: { scheduleDays: 365 } } }))).toEqual([]);
    expect(secondsUntilRotation(rotating([reading(), young], { spec }), now)).toBe(363 * 86_400);
  });

  it('never where one is missing: that is a loss, and told', () => {
    const gone = {
      ...reading({ name: 'default-g2', generation: 2 }),
      kind: 'missing',
      generate: true,
      secretName: 's',
    } as const;
    expect(due(rotating([reading(), gone, other], { asked: 'now' }))).toEqual([['second', 2]]);
  });

  it('never beyond what is opened at a start', () => {
    const many = Array.from({ length: MAX_KEYS }, (_, index) =>
      reading({ name: `default-g${index + 1}`, generation: index + 1 }),
    );
    const full = rotating(many, { asked: 'now', spec: { keys: [sealed] } });
    expect(due(full)).toEqual([]);
    expect(rotationProblem(full)).toContain('32 keys');
  });

  it('never where others make it, and that is said', () => {
    const own = { name: 'own', secretRef: { name: 'x' } };
    const observation = rotating([reading({ name: 'own', lineage: 'own', source: 'secretRef' })], {
      asked: 'now',
      spec: { keys: [own] },
    });
    expect(due(observation)).toEqual([]);
    expect(rotationProblem(observation)).toMatch(/vault.*Secret \(own\)/);
    expect(rotationProblem(rotating([reading(), other], { asked: 'nope@1' }))).toContain('nope');
    expect(rotationProblem(rotating([reading(), other], { asked: 'now' }))).toBeUndefined();
  });
});

describe('of the keys', () => {
  const key = (name: string, lineage = name) =>
    reading({ name, lineage, generation: generationOf(name).generation, publicKey: name });
  const podWith = (...keys: string[]) => {
    const { metadata, ...rest } = pod();
    return { ...rest, metadata: { ...metadata, annotations: payloadAnnotations({ database: 'shared', keys }) } };
  };
  const rotated = [key('default'), key('default-g2', 'default'), key('second')];

  /** Which are current, which decrypt, and in which order a pod starts with them. */
  function use(pods: TesseraObservation['pods'], change: Partial<TesseraObservation> = {}) {
    const observation = { ...rotating(rotated), database: postgresReading(), pods, ...change };
    const { current, decrypting } = keysInUse(observation);
    return [current, decrypting, keysAtStart(observation)].map((keys) => keys.map(({ name }) => name).join(' '));
  }

  it('the newest of each entry is in use in the order of spec.keys at the first start, all others decrypt', () => {
    expect(use([])).toEqual(['default-g2 second', 'default', 'default-g2 second default']);
  });

  it('a new one decrypts only until every pod has it, and then sends', () => {
    const [before, between] = [podWith('default', 'second'), podWith('default', 'default-g2', 'second')];
    const held = ['default second', 'default-g2', 'default default-g2 second'];
    expect(use([before, before])).toEqual(held);
    expect(use([between, before])).toEqual(held);
    const sends = ['default-g2 second', 'default', 'default-g2 second default'];
    expect(use([between, between])).toEqual(sends);
    expect(use([podWith('default-g2', 'second', 'default'), between])).toEqual(sends);
  });

  it('one that is made meanwhile waits in its turn, and what all have is used', () => {
    const keys = [...rotated.slice(0, 2), key('default-g3', 'default'), key('second')];
    const pods = [podWith('default', 'default-g2', 'second')];
    expect(use(pods, { keys })[0]).toBe('default-g2 second');
  });

  it('that of an entry that is listed first, a vault for example, is held first as well', () => {
    const tessera = tesseraNode({ keys: [second, sealed] });
    const change = { tessera, keys: [key('second'), key('default')] };
    expect(use([podWith('default')], change)).toEqual(['default', 'second', 'default second']);
    expect(use([podWith('default', 'second')], change)).toEqual(['second default', '', 'second default']);
  });

  it('a second sender is no reason for another restart', () => {
    const keys = [key('default'), key('second'), key('second-g2', 'second')];
    const [, , first] = use([podWith('default', 'second')], { keys });
    const [current, , then] = use([podWith(...first!.split(' '))], { keys });
    expect([current, then]).toEqual(['default second-g2', first]);
  });

  it('none is waited for where no pod has any that is left', () => {
    expect(use([podWith('gone')])[0]).toBe('default-g2 second');
  });

  it('a pod that does not say has what the status calls current', () => {
    const tessera = rotating([]).tessera;
    const told = { name: 'default', publicKey: 'default', source: 'hsmSealed', current: true } as const;
    tessera.status = { keys: [told] };
    expect(use([pod()], { tessera })[0]).toBe('default');
  });

  it('an own database has one pod at a time, so the new one sends from its first start on; others hear of it then', () => {
    const database = { kind: 'embedded', hasPassword: true } as const;
    expect(use([podWith('default', 'second')], { database })).toEqual([
      'default second',
      'default-g2',
      'default-g2 second default',
    ]);
  });
});

it('names tell which key of an entry they are', () => {
  expect(generationOf('a-b-g12')).toEqual({ lineage: 'a-b', generation: 12 });
  expect(generationOf('a-g')).toEqual({ lineage: 'a-g', generation: 1 });
  expect(() => tesseraNode({ keys: [{ name: 'a-g2', secretRef: { name: 'x' } }] })).toThrow(/-g and a number/);
});

describe('the Secret of a generated key', () => {
  const frame = frameOf(observe());
  const options = { secretName: 's', name: 'default-g2', lineage: 'default', request: 'now' };

  it('sealed holds ciphertext that the private half opens, and no byte of the key', () => {
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 3072 });
    const key = generateTesseraKey();
    const pem = publicKey.export({ format: 'pem', type: 'spki' }).toString();
    const secret = sealedKeySecret(frame, options, key, pem);
    expect(secret.immutable).toBe(true);
    expect(secret.metadata.ownerReferences).toBeUndefined();
    const text = Buffer.from(secret.data['default-g2.json'], 'base64').toString();
    expect(text).not.toContain(key.privateKey.toString('base64'));
    expect(Object.keys(secret.data)).toEqual(['default-g2.json']);
    const found = JSON.parse(text) as SealedKey;
    expect(found).toMatchObject({ organization: 'alpha', tesseraNode: 'alpha-tessera', name: 'default-g2' });
    const padding = constants.RSA_PKCS1_OAEP_PADDING;
    const aes = privateDecrypt(
      { key: privateKey, padding, oaepHash: OAEP_HASH },
      Buffer.from(found.wrappedKey, 'base64'),
    );
    expect(openKey(found, aes)).toEqual(key.privateKey);
  });

  it('in the clear is for Development, and immutable as well', () => {
    expect(keySecret(frame, options, generateTesseraKey())).toMatchObject({
      immutable: true,
      metadata: {
        annotations: { 'quorum-operator.io/rotated-for': 'now' },
        labels: { 'quorum-operator.io/tessera-key': 'default' },
      },
    });
  });
});
