import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { PeerConnector } from '@quorum-operator/operator/controllers/quorum-node/peer-connector.ts';
import { readSeals, silentValidators } from '@quorum-operator/operator/domain/rollout/seals.ts';
import { Load } from '@quorum-operator/tools/goquorum/load.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { longestGap } from '@quorum-operator/tools/goquorum/roll-out.ts';
import { measureOutage } from '@quorum-operator/tools/goquorum/validator-outage.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { faultLine } from '../scenario/fault-line.ts';
import { canShiftClock, shiftClock } from './clock.ts';

const binary = process.env.GOQUORUM_BIN;
/** Only root can mount the small tmpfs. */
const mounts = process.getuid?.() === 0 && spawnSync('mount', ['--version']).status === 0;

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): faults of one node', () => {
  let network: LocalNetwork;
  let validators: LocalNode[];
  let member: LocalNode;
  const peers = async (node: LocalNode) =>
    (await network.call<{ enode: string }[]>(node, 'admin_peers')).map(
      ({ enode }) => /^enode:\/\/([0-9a-f]{128})/.exec(enode)![1]!,
    );
  const waitForBlocks = async (blocks: number, node = validators[0]!) => {
    const before = await network.blockNumber(node);
    await network.until(`${blocks} blocks`, 120, async () => (await network.blockNumber(node)) >= before + blocks);
  };

  /** Sends one transaction per second and expects none lost. `fault` returns its recovery time in seconds. */
  const measureFault = async (id: string, fault: () => Promise<number>) => {
    const [witness] = validators;
    const load = new Load(network, 1);
    const from = await network.blockNumber(witness!);
    load.start();
    try {
      const recovery = await fault();
      await load.stop();
      const lost = (await load.lost()).length;
      const gap = await longestGap(network, witness!, from, await network.blockNumber(witness!));
      console.log(faultLine({ id, gap, lost, recovery }));
      expect(lost).toBe(0);
    } finally {
      await load.stop();
    }
  };
  /** Returns the seconds until `serves` holds. */
  const restartAndTime = async (node: LocalNode, description: string, serves: () => Promise<boolean>) => {
    const started = performance.now();
    await network.run(node);
    await network.until(description, 120, serves);
    return (performance.now() - started) / 1000;
  };

  /** Validators that proposed none of the last blocks. */
  const silent = async () => {
    const gateways = {
      consensus: (_: unknown, method: string, params: readonly unknown[] = []) =>
        network.call<unknown>(validators[0]!, method, params),
    };
    return silentValidators(await readSeals(gateways as never, {} as never));
  };

  beforeAll(async () => {
    network = await LocalNetwork.start(binary as string, { validators: 4, members: 1 });
    validators = [...network.validators];
    member = network.nodes[4]!;
    await network.until('block 4 at the member', 120, async () => (await network.blockNumber(member)) >= 4);
  }, 180_000);
  afterAll(() => network?.remove());

  test('blocks a peer removed from permissioned-nodes.json and readmits it, without a restart', async () => {
    const list = (node: LocalNode) => join(node.folder, 'permissioned-nodes.json');
    const before = validators.map((node) => readFileSync(list(node), 'utf8'));
    const pids = validators.map(({ process }) => process!.pid);
    const enode = `enode://${member.key.publicKey}@127.0.0.1:${member.peerPort}?discport=0`;
    for (const [index, node] of validators.entries()) {
      const others = (JSON.parse(before[index]!) as string[]).filter((one) => !one.includes(member.key.publicKey));
      writeFileSync(list(node), JSON.stringify(others));
      await network.call(node, 'admin_removePeer', [enode]);
    }
    await network.until('the member to have no peers', 60, async () => (await peers(member)).length === 0);
    await sleep(35_000); // geth redials a static peer within this time.
    expect(await peers(member)).toEqual([]);
    for (const [index, node] of validators.entries()) writeFileSync(list(node), before[index]!);
    await network.until('the member to reconnect', 90, async () => (await peers(member)).length > 0);
    expect(validators.map(({ process }) => process!.pid)).toEqual(pids);
  }, 240_000);

  test('reconnects to a peer whose address changed, although geth caches the old one', async () => {
    const [dialler] = validators as [LocalNode, ...LocalNode[]];
    const { key } = member;
    expect(await network.stop(member, 'SIGTERM')).toBe(0);
    const lists = join(member.folder, 'static-nodes.json');
    const before = readFileSync(lists, 'utf8');
    writeFileSync(lists, '[]'); // Without static nodes the member dials no peer, so the validator must dial it.
    const moved: LocalNode = { ...member, peerPort: await freePort() };
    const enode = `enode://${key.publicKey}@127.0.0.1:${moved.peerPort}?discport=0`;
    const entry = { name: 'member', role: 'Member', publicKey: key.publicKey, address: key.address, enode };
    const gateways = {
      consensus: (_: unknown, method: string, params: readonly unknown[] = []) =>
        network.call<unknown>(dialler, method, params),
    };
    const connector = new PeerConnector(gateways, () => new Date());
    const reconcile = (listed: object, peerIds: string[]) => {
      const directory = { organizations: [{ nodes: [listed] }] };
      const observation = { gateway: { at: new Date(), status: { reachable: true, peerIds } }, directory };
      return connector.connectMissing('asked', observation as never, {} as never, pino({ level: 'silent' }));
    };
    await reconcile({ ...entry, enode: enode.replace(`:${moved.peerPort}`, `:${member.peerPort}`) }, [key.publicKey]);
    try {
      await network.run(moved);
      await network.until('the moved peer to respond', 60, async () => (await peers(moved)).length === 0);
      await network.until('the moved peer to connect', 60, async () => {
        const peerIds = await peers(dialler);
        await reconcile(entry, peerIds);
        return peerIds.includes(key.publicKey);
      });
    } finally {
      await network.stop(moved, 'SIGTERM');
      writeFileSync(lists, before);
      await network.run(member);
    }
  }, 240_000);

  test('the chain continues under load while a validator is down for a minute', async () => {
    const options = { network: { validators: 4 }, perSecond: 1, awaySeconds: 60, timeoutSeconds: 120 };
    const { blocks, gap, seconds, sent, lost } = await measureOutage(binary as string, options);
    console.log(faultLine({ id: 'validator-dead', gap, lost, recovery: seconds ?? Number.POSITIVE_INFINITY }));
    // With geth's default --miner.recommit, each transaction resets the round timeout, and the chain halts after one or
    // two blocks.
    expect(blocks).toBeGreaterThan(10);
    expect(seconds).toBeLessThan(120);
    expect([sent > 50, lost]).toEqual([true, 0]);
  }, 400_000);

  test('detects a validator that seals no blocks, and the chain continues', async () => {
    const lazy = validators[3]!;
    await measureFault('validator-silent', async () => {
      await network.stop(lazy, 'SIGTERM');
      await network.run(lazy, ['--mine']);
      await network.until('the node to follow the chain', 90, async () => (await network.blockNumber(lazy)) > 0);
      await waitForBlocks(8);
      expect(await silent()).toEqual([lazy.key.address.toLowerCase()]);
      await network.stop(lazy, 'SIGTERM');
      return restartAndTime(lazy, 'nobody is silent', async () => (await silent()).length === 0);
    });
  }, 300_000);

  test.skipIf(!canShiftClock).each([
    ['clock-fast', 10],
    ['clock-slow', -10],
  ])(
    "the chain continues while a validator's clock is ten seconds off: %s",
    async (id, seconds) => {
      const node = validators[1]!;
      await measureFault(id, async () => {
        shiftClock(node.process!.pid!, seconds);
        await waitForBlocks(12);
        expect(await silent()).toEqual([node.key.address.toLowerCase()]);
        await network.stop(node, 'SIGTERM');
        return restartAndTime(node, 'nobody is silent', async () => (await silent()).length === 0);
      });
    },
    400_000,
  );

  test.skipIf(!mounts)(
    'geth exits cleanly before its disk is full, loses nothing and resumes once space is freed',
    async () => {
      const node = validators[2]!;
      expect(await network.stop(node, 'SIGTERM')).toBe(0);
      const small = mkdtempSync(join(tmpdir(), 'goquorum-small-'));
      const data = join(node.folder, 'geth');
      const kept = join(small, 'kept');
      mkdirSync(kept);
      cpSync(data, kept, { recursive: true });
      // geth stops below 512 MB of free space.
      expect(spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=560m', 'tmpfs', data]).status).toBe(0);
      try {
        cpSync(kept, data, { recursive: true });
        await network.run(node);
        await network.until('the node to follow the chain', 90, async () => (await network.blockNumber(node)) > 0);
        await measureFault('disk-full', async () => {
          writeFileSync(join(data, 'filler'), Buffer.alloc(60 * 1024 * 1024));
          await network.until('geth to exit', 120, async () => node.process?.exitCode !== null);
          expect(node.process?.exitCode).toBe(0);
          const head = await network.blockNumber(validators[0]!);
          await waitForBlocks(3);
          rmSync(join(data, 'filler'));
          return restartAndTime(node, 'it has caught up', async () => (await network.blockNumber(node)) >= head + 3);
        });
        expect(await network.stop(node, 'SIGTERM')).toBe(0);
        rmSync(kept, { recursive: true });
        cpSync(data, kept, { recursive: true });
      } finally {
        await network.stop(node, 'SIGKILL');
        spawnSync('umount', [data]);
      }
      cpSync(kept, data, { recursive: true });
      rmSync(small, { recursive: true, force: true });
      await network.run(node);
      const last = await network.blockNumber(validators[0]!);
      await network.until(
        'the node to follow the chain again',
        120,
        async () => (await network.blockNumber(node)) >= last + 2,
      );
    },
    400_000,
  );
});
