import { describe, expect, test } from 'vitest';
import { possibleProvider } from './provider.ts';

const [noDocker, noRoot] = ['kind needs Docker, which is not installed', 'a local cluster needs root'];

/** @param docker its engine answers @param root a local cluster can be had */
const machine = (docker: boolean, root: boolean) => ({
  kind: async () => (docker ? undefined : noDocker),
  local: async () => (root ? undefined : noRoot),
});

describe('with what a cluster is made', () => {
  test.each([
    { prefer: 'local', docker: true, root: true, made: 'local' },
    { prefer: 'local', docker: false, root: true, made: 'local' },
    { prefer: 'local', docker: true, root: false, made: 'kind' },
    { prefer: 'kind', docker: true, root: true, made: 'kind' },
    { prefer: 'kind', docker: false, root: true, made: 'local' },
  ] as const)('$prefer is preferred, Docker answers: $docker, root: $root: $made', async (one) => {
    expect(await possibleProvider(one.prefer, machine(one.docker, one.root))).toEqual({ kind: one.made });
  });

  test('where there can be none, all that stands in the way is told', async () => {
    expect(await possibleProvider('local', machine(false, false))).toEqual({ why: `${noRoot}; ${noDocker}` });
  });
});
