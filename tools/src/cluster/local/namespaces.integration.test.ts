import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram, killProcess, type ProcessIdentity } from '@quorum-operator/common/test/programs/process.ts';
import { expect, test } from 'vitest';
import { additionalNodes, layout } from './layout.ts';
import { inside, linkNodes, prepareNetwork, startAnchor, startNodeNamespaces } from './namespaces.ts';

const [unshare, catatonit, ip] = await Promise.all(['unshare', 'catatonit', 'ip'].map((name) => findProgram(name)));
const possible = process.getuid?.() === 0 && unshare && catatonit && ip;

test.skipIf(!possible)(
  "nodes (root, catatonit) have separate networks, route to each other's pods, and stop with the anchor",
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'nodes-'));
    const paths = layout('nodes-test');
    const additional = additionalNodes(paths, 2).map((node) => ({ ...node, pids: join(folder, `${node.index}`) }));
    const started: ProcessIdentity[] = [];
    try {
      const programs = { unshare: unshare!, catatonit: catatonit! };
      const anchor = await startAnchor(programs, join(folder, 'log'), async (maker) => void started.push(maker));
      started.unshift(anchor);
      await prepareNetwork(anchor, paths.address);
      const all: { node: typeof paths | (typeof additional)[0]; first: number | undefined }[] = [
        { node: paths, first: undefined },
      ];
      for (const node of additional) {
        await mkdir(node.pids);
        const first = await startNodeNamespaces(anchor, node);
        await prepareNetwork(anchor, node.address, first);
        for (const other of all) await linkNodes(anchor, other, { node, first });
        all.push({ node, first });
      }
      const at = async (nodeIndex: number, ...command: string[]) => {
        const [program, ...args] = [...inside(anchor, all[nodeIndex]!.first), ...command];
        return (await promisify(execFile)(program!, args)).stdout;
      };
      for (const [from, { node }] of all.entries()) {
        for (const other of all.filter((one) => one.node !== node)) {
          const pod = other.node.podRange.replace('0/24', '9');
          expect(await at(from, 'ip', 'route', 'get', pod)).toContain(`via ${other.node.address} dev to-node`);
          expect(await at(from, 'ip', 'route', 'get', other.node.address)).toContain(`src ${node.address}`);
        }
      }
      // "Connection refused" proves a round trip, because only the target node can send the reset.
      const refused = `exec 3<>/dev/tcp/${additional[1]!.address}/9 2>&1`;
      await expect(at(1, 'bash', '-c', refused)).rejects.toThrow(/Connection refused/);
      await killProcess(anchor);
      await expect(at(1, 'true')).rejects.toThrow(/nsenter: .*No such (file|process)/);
    } finally {
      for (const one of started) await killProcess(one);
      await rm(folder, { recursive: true, force: true });
    }
  },
);
