import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { CHART } from '../chart/helm.ts';
import { type EngineCommands, fullName, OFFICIAL } from '../images/official.ts';
import { findParts, keepInstalled, type Parts, partsNotice, refuseStandIns } from './parts.ts';

const OFFLINE = 'dial tcp: lookup registry: no such host';
const RATE_LIMIT = 'toomanyrequests: You have reached your pull rate limit';

/** A fake container engine. `published` and `local` map an image to its architectures. */
function engine({ architecture = 'amd64', published = {}, local = {}, refusal = OFFLINE, emulates = false }) {
  const registry: Record<string, string[]> = published;
  const stored: Record<string, string> = { ...local };
  const pulls: string[] = [];
  const ok = (stdout = '') => ({ code: 0, stdout, stderr: '' });
  const fail = (stderr: string) => ({ code: 1, stdout: '', stderr: `${stderr}\n` });
  async function run(command: string, ...args: string[]) {
    const image = Object.values(OFFICIAL).find((name) => fullName(name) === args.at(-1))!;
    if (command === 'image') return stored[image] ? ok(`${stored[image]}\n`) : fail('No such image');
    if (command === 'run') return emulates ? ok() : fail('exec format error');
    pulls.push(image);
    const requested = /linux\/(\w+)/.exec(args.join(' '))![1]!;
    if (!registry[image]) return fail(refusal);
    if (!registry[image].includes(requested)) return fail(`no matching manifest for linux/${requested}`);
    stored[image] = requested;
    return ok();
  }
  return { architecture, run, pulls };
}

const find = (commands: EngineCommands, env = {}) => findParts(() => undefined, env, commands);
const published = {
  [OFFICIAL.quorum]: ['amd64', 'arm64'],
  [OFFICIAL.tessera]: ['amd64'],
  [OFFICIAL.postgres]: ['amd64', 'arm64'],
};
const official: Parts = {
  quorum: { kind: 'official', image: OFFICIAL.quorum },
  tessera: { kind: 'official', image: OFFICIAL.tessera },
  postgres: { kind: 'official', image: OFFICIAL.postgres },
};
const standIn = { kind: 'stand-in', cause: OFFLINE } as const;
const standIns: Parts = { quorum: standIn, tessera: standIn, postgres: standIn };

describe('official images', () => {
  test("uses the chart's defaults as the official images", () => {
    const { images } = parse(readFileSync(join(CHART, 'values.yaml'), 'utf8'));
    expect(Object.values(OFFICIAL).map(fullName)).toEqual([images.quorum, images.tessera, images.postgres]);
  });

  test('uses the official images if the registry is reachable', async () => {
    expect(await find(engine({ published }))).toEqual(official);
  });

  test('uses stand-ins when the pull fails, and prints its error', async () => {
    const parts = await find(engine({}));
    const replaced = { kind: 'stand-in', cause: expect.stringContaining(OFFLINE) };
    expect(parts).toEqual({ quorum: replaced, tessera: replaced, postgres: replaced });
    expect(partsNotice(parts).filter((line) => line.includes(OFFLINE))).toHaveLength(3);
  });

  test.each([OFFLINE, RATE_LIMIT])(
    'takes the images from the engine when the pull fails with "%s"',
    async (refusal) => {
      const parts = await find(engine({ local: { [OFFICIAL.quorum]: 'amd64' }, refusal }));
      expect(parts.quorum).toEqual({ ...official.quorum, pullError: refusal });
      expect(partsNotice(parts)[1]).toContain(refusal);
    },
  );

  test('runs amd64-only images under emulation on arm64', async () => {
    const parts = await find(engine({ architecture: 'arm64', published, emulates: true }));
    expect(parts).toEqual({ ...official, tessera: { ...official.tessera, emulated: 'amd64' } });
    expect(partsNotice(parts).join()).toContain('amd64');
  });

  test('replaces amd64-only images on arm64 without emulation, and gives the reason', async () => {
    const { tessera } = await find(engine({ architecture: 'arm64', published }));
    expect(tessera).toEqual({ kind: 'stand-in', cause: expect.stringMatching(/amd64.*arm64.*exec format error/) });
  });

  test('pulls only once on arm64 when the registry is unreachable', async () => {
    const offline = engine({ architecture: 'arm64' });
    await find(offline);
    expect(offline.pulls).toEqual(Object.values(OFFICIAL));
  });

  test('does not pull GoQuorum when GOQUORUM_BIN is set', async () => {
    const online = engine({ published });
    const parts = await find(online, { GOQUORUM_BIN: 'bin/geth', INIT_CWD: '/opt' });
    expect(parts).toEqual({ ...official, quorum: { kind: 'binary', file: '/opt/bin/geth' } });
    expect(online.pulls).not.toContain(OFFICIAL.quorum);
  });
});

describe('a second run', () => {
  const binary = { kind: 'binary', file: '/opt/geth' } as const;

  test.each([
    ['quorum', OFFICIAL.quorum, standIn],
    ['quorum', OFFICIAL.quorum, binary],
    ['quorum', 'quorum-operator.local/fixture-goquorum:1', standIn],
    ['quorum', 'registry.example/demo/fixture-quorum:1', official.quorum],
    ['quorum', 'quorum-operator.local/fixture-quorum:1', binary],
    ['tessera', fullName(OFFICIAL.tessera), standIn],
    ['tessera', 'quorum-operator.local/fixture-tessera:1', official.tessera],
    ['postgres', 'quorum-operator.local/fixture-postgres:1', official.postgres],
  ])('keeps %s at %s when it finds %o', (name, image, found) => {
    const parts = keepInstalled({ ...standIns, [name]: found }, { [name]: image });
    expect(parts).toEqual({ ...standIns, [name]: { kind: 'kept', image } });
  });

  test('upgrades a part of the same kind, and installs a part that was missing', () => {
    const found = { ...standIns, quorum: binary };
    const installed = { quorum: 'a/fixture-goquorum:1', tessera: 'a/fixture-tessera:1', postgres: '' };
    expect(keepInstalled(found, installed)).toEqual(found);
  });

  test('prints the error of a failed pull beside the image that it keeps', () => {
    const found = { ...official, quorum: standIn };
    const [kept, cause] = partsNotice(keepInstalled(found, OFFICIAL), found);
    expect([kept, cause]).toEqual([expect.stringContaining(OFFICIAL.quorum), expect.stringContaining(OFFLINE)]);
  });
});

describe('--no-stand-ins', () => {
  test('accepts real parts, including those of a running demo', () => {
    expect(() => refuseStandIns(official)).not.toThrow();
    expect(() => refuseStandIns(keepInstalled(standIns, OFFICIAL))).not.toThrow();
  });

  test('names each stand-in, including one in a running demo', () => {
    const parts = keepInstalled({ ...official, tessera: standIn }, { quorum: 'a/fixture-quorum:1' });
    expect(() => refuseStandIns(parts)).toThrow(/^--no-stand-ins: GoQuorum, Tessera /);
  });
});
