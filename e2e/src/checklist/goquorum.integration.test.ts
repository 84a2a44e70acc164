import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { StatusPoller } from '@quorum-operator/signer-sidecar/adapters/geth/status-poller.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { readEvidence } from '@quorum-operator/signer-sidecar/server/evidence/read.ts';
import { TestChain } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Wallet } from 'ethers';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { node, observations, pod, reading, waitForVerdict } from './observation-fixture.ts';

const binary = process.env.GOQUORUM_BIN;

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'truth-'));
  let good: LocalNetwork;
  let unlocked: LocalNetwork;

  beforeAll(async () => {
    const wallet = Wallet.createRandom();
    const keystore = join(folder, 'keystore');
    mkdirSync(keystore);
    writeFileSync(join(keystore, 'UTC--key'), wallet.encryptSync('secret'));
    writeFileSync(join(folder, 'password'), 'secret');
    good = await LocalNetwork.start(binary!, { validators: 1 });
    unlocked = await LocalNetwork.start(binary!, {
      validators: 1,
      unlocked: { keystore, address: wallet.address, passwordFile: join(folder, 'password') },
    });
  });
  afterAll(async () => {
    await Promise.all([good?.remove(), unlocked?.remove()]);
    rmSync(folder, { recursive: true, force: true });
  });

  const observe = (network: () => LocalNetwork) => async () => {
    const [first] = network().nodes;
    const call = <T>(method: string) => network().call<T>(first!, method);
    const command = first!.folder;
    const [accounts, modules, validators, clientVersion] = await Promise.all([
      call<string[]>('eth_accounts'),
      call<Record<string, string>>('rpc_modules'),
      call<string[]>('istanbul_getValidators'),
      call<string>('web3_clientVersion'),
    ]);
    const processes = readEvidence([{ container: 'geth', uid: process.getuid!(), command }]);
    const gateway = { accounts, modules: Object.keys(modules), limits: {}, origins: [], neverExposed: [] };
    return observations({
      nodes: [
        node({
          pod: reading(pod()),
          evidence: reading({ ...processes, door: gateway }) as never,
          status: reading({ time: '', reachable: true, validators, clientVersion }) as never,
        }),
      ],
    });
  };

  test('client.no-unlocked-accounts fails for a node that unlocks an account', async () => {
    await waitForVerdict(
      'client.no-unlocked-accounts',
      observe(() => good),
      'Pass',
    );
    await waitForVerdict(
      'client.no-unlocked-accounts',
      observe(() => unlocked),
      'Fail',
      /--unlock/,
    );
    await waitForVerdict(
      'client.no-unlocked-accounts',
      observe(() => good),
      'Pass',
    );
  });

  test('consortium.members-known and client.discovery fail while an unknown peer is connected', async () => {
    // The nodes admit each other, but only the first is declared in the consortium.
    const network = await LocalNetwork.start(binary!, { validators: 1, members: 1 });
    const [known, unknownPeer] = network.nodes as [LocalNode, LocalNode];
    const observePeers = async () => {
      const peers = await network.call<{ enode: string }[]>(known, 'admin_peers');
      const peerIds = peers.map(({ enode }) => /^enode:\/\/([0-9a-f]{128})@/.exec(enode)![1]!);
      const processes = readEvidence([{ container: 'geth', uid: process.getuid!(), command: known.folder }]);
      const status = reading({ time: '', reachable: true, peerIds, enodeId: known.key.publicKey }) as never;
      return observations({ nodes: [node({ evidence: reading(processes) as never, status })] });
    };
    try {
      await waitForVerdict('consortium.members-known', observePeers, 'Fail', /\bpeer\b.*member/);
      await waitForVerdict('client.discovery', observePeers, 'Fail', /\bpeer\b.*member/);
      await network.stop(unknownPeer, 'SIGTERM');
      await waitForVerdict('consortium.members-known', observePeers, 'Pass');
      await waitForVerdict('client.discovery', observePeers, 'Pass');
      await network.run(unknownPeer);
      await waitForVerdict('consortium.members-known', observePeers, 'Fail', /\bpeer\b.*member/);
    } finally {
      await network.remove();
    }
  }, 300_000);

  test('consortium.bft fails while one of four validators is voted out', async () => {
    const network = await LocalNetwork.start(binary!, { validators: 4 });
    const [first, ...others] = network.nodes as [LocalNode, ...LocalNode[]];
    const observeAll = async () => {
      const nodes = network.nodes.map(async ({ key, ...rest }, at) => {
        const validators = await network.call<string[]>({ key, ...rest }, 'istanbul_getValidators');
        const address = key.address.toLowerCase();
        const status = { reachable: true, address, validators, genesisHash: '0x1', configHash: 'a' };
        const name = `node-${at}`;
        // Each organization has its own Kubernetes node, as in Production.
        return node({
          name,
          organization: name,
          pod: reading(pod({ kubeNode: name })),
          status: reading(status) as never,
        });
      });
      const kubeNodes = network.nodes.map((_, at) => ({ name: `node-${at}`, zone: `zone-${at}` }));
      return observations({ nodes: await Promise.all(nodes), cluster: { kubeNodes: reading(kubeNodes) } });
    };
    const vote = (into: boolean) =>
      Promise.all(others.map((one) => network.call(one, 'istanbul_propose', [first.key.address, into])));
    try {
      await waitForVerdict('consortium.bft', observeAll, 'Pass');
      await vote(false);
      await waitForVerdict('consortium.bft', observeAll, 'Fail', /faulty/);
      await vote(true);
      await waitForVerdict('consortium.bft', observeAll, 'Pass');
    } finally {
      await network.remove();
    }
  }, 300_000);

  test('consortium.sla fails after a validator of a new network is killed, and recovers when it returns', async () => {
    const network = await LocalNetwork.start(binary!, { validators: 4 });
    const [first, second] = network.nodes as [LocalNode, LocalNode];
    const upstream = new Upstream(`http://127.0.0.1:${second.httpPort}`);
    const status = new StatusPoller(upstream, 'a', () => undefined);
    const { address } = first.key;
    const spec = { validators: [{ organization: 'alpha', address }] };
    const declared = { name: 'alpha', hosted: true, sla: { availability: '70' } } as never;
    const observe = async () =>
      observations({ spec, organization: { declared }, nodes: [node({ status: reading(await status.get()) })] });
    try {
      await waitForVerdict('consortium.sla', observe, 'Pass', /70 %/);
      await network.stop(first, 'SIGKILL');
      await waitForVerdict('consortium.sla', observe, 'Fail', /70 %/);
      await network.run(first);
      await waitForVerdict('consortium.sla', observe, 'Pass', /70 %/);
    } finally {
      await upstream.close();
      await network.remove();
    }
  }, 300_000);

  test('client.no-raft fails for a node that runs Raft', async () => {
    const raft = await LocalNetwork.start(binary!, { validators: 1, raftPort: await freePort() });
    /** Mirrors the gateway's status: a Raft node has no istanbul API, so it reports no validators. */
    const consensus = (network: LocalNetwork) => async () => {
      const [only] = network.nodes as [LocalNode];
      const clientVersion = await network.call<string>(only, 'web3_clientVersion');
      const validators = await network.call<string[]>(only, 'istanbul_getValidators').catch(() => undefined);
      const processes = readEvidence([{ container: 'geth', uid: process.getuid!(), command: only.folder }]);
      const status = reading({ time: '', reachable: true, clientVersion, ...(validators && { validators }) }) as never;
      return observations({ nodes: [node({ evidence: reading(processes) as never, status })] });
    };
    try {
      await waitForVerdict('client.no-raft', consensus(good), 'Pass');
      await waitForVerdict('client.no-raft', consensus(raft), 'Fail', /--raft/);
      await waitForVerdict('client.no-raft', consensus(good), 'Pass');
    } finally {
      await raft.remove();
    }
  });

  test('host.patched and client.patched fail for a client other than GoQuorum', async () => {
    const other = await TestChain.start('istanbul');
    const [first] = good.nodes as [LocalNode];
    const attested = ['host.patched', 'client.patched'].map((control) => ({
      control,
      subject: 'alpha',
      by: 'somebody',
      url: '',
      sha256: '',
      date: '2026-01-01',
      expires: '2999-12-31',
    }));
    const geth = { name: 'geth', image: '', digest: `sha256:${'a'.repeat(64)}`, running: true };
    const observeVersion = (version: () => Promise<unknown>) => async () => {
      const status = reading({ time: '', reachable: true, clientVersion: await version() }) as never;
      return observations({
        spec: { attestations: attested },
        nodes: [node({ pod: reading(pod({ containers: [geth] })), status })],
      });
    };
    const goQuorumClient = observeVersion(() => good.call(first, 'web3_clientVersion'));
    const otherClient = observeVersion(() => other.rpc('web3_clientVersion'));
    try {
      // A release past its end of support needs an attestation that it was reviewed.
      await waitForVerdict('host.patched', goQuorumClient, 'Attested');
      await waitForVerdict('client.patched', goQuorumClient, 'Attested');
      await waitForVerdict('host.patched', otherClient, 'Fail', /know.*version/);
      await waitForVerdict('client.patched', otherClient, 'Fail', /know.*version/);
      await waitForVerdict('host.patched', goQuorumClient, 'Attested');
      await waitForVerdict('client.patched', goQuorumClient, 'Attested');
    } finally {
      await other.stop();
    }
  });
});
