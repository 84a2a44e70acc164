import { expect, it } from 'vitest';
import { quorumNode } from '../../../../test/quorum-node/testing.ts';
import { templateKey } from './roll-back.ts';

const operator = { namespace: 'system', sidecarImage: 'sidecar:1', defaultQuorumImage: 'quorum:1' };
const keyOf = (spec: Record<string, unknown>): string =>
  templateKey({ node: quorumNode({ role: 'Member', ...spec }), operator });
const resources = { limits: { memory: '1Gi' } };

// With another hash, a rolled-back node would retry the template that failed. Do not update these values.
it('keeps the hashes that are stored in status.rollout.failed', () => {
  expect({
    defaults: keyOf({}),
    image: keyOf({ image: 'quorum:2' }),
    extraArgs: keyOf({ extraArgs: ['--cache=2048'] }),
    resources: keyOf({ resources }),
    gcMode: keyOf({ gcMode: 'Full' }),
    logging: keyOf({ logging: { verbosity: 5 } }),
    gateway: keyOf({ gateway: { resources } }),
    pod: keyOf({ pod: { labels: { team: 'a' }, priorityClassName: 'high' } }),
    tracing: keyOf({ rpc: { tracing: { enabled: true } } }),
  }).toMatchInlineSnapshot(`
    {
      "defaults": "cea4a367",
      "extraArgs": "85420171",
      "gateway": "3976e426",
      "gcMode": "fce7d77d",
      "image": "760f642a",
      "logging": "c4feb85d",
      "pod": "67eaa2e8",
      "resources": "4c642d50",
      "tracing": "a2acc67b",
    }
  `);
});

it.each([
  { rpc: { tracing: { enabled: false }, cors: ['https://example.com'], limits: { burst: 999 } } },
  { signerRef: { name: 'signer' }, tesseraRef: { name: 'tessera' } },
  { rollout: { paused: true }, suspend: true, storage: { size: '20Gi' }, pod: {} },
])('keeps the hash with %j', (spec) => {
  expect(keyOf(spec)).toBe(keyOf({}));
});
