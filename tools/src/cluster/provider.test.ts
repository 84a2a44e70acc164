import { describe, expect, test } from 'vitest';
import { possibleProvider } from './provider.ts';

const [noDocker, noRoot] = ['kind needs Docker, which is not installed', 'a local cluster needs root'];

const host = (docker: boolean, root: boolean) => ({
  kind: async () => (docker ? undefined : noDocker),
  local: async () => (root ? undefined : noRoot),
});

describe('provider selection', () => {
  test.each([
    { prefer: 'local', docker: true, root: true, made: 'local' },
    { prefer: 'local', docker: false, root: true, made: 'local' },
    { prefer: 'local', docker: true, root: false, made: 'kind' },
    { prefer: 'kind', docker: true, root: true, made: 'kind' },
    { prefer: 'kind', docker: false, root: true, made: 'local' },
  ] as const)('chooses $made if $prefer is preferred (Docker: $docker, root: $root)', async (one) => {
    expect(await possibleProvider(one.prefer, host(one.docker, one.root))).toEqual({ kind: one.made });
  });

  test('reports every obstacle if no provider is available', async () => {
    expect(await possibleProvider('local', host(false, false))).toEqual({ why: `${noRoot}; ${noDocker}` });
  });
});
