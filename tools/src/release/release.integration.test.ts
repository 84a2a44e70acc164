import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram, run } from '@quorum-operator/common/test/programs/process.ts';
import { startRegistry, type TestRegistry } from '@quorum-operator/common/test/programs/registry.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findHelm } from '../chart/helm.ts';
import type { Release } from './release.ts';
import type { Sbom } from './sbom.ts';

const programs = await Promise.all(['docker-registry', 'htpasswd', 'podman', 'mmdebstrap'].map(findProgram));
const possible = process.getuid?.() === 0 && programs.every(Boolean) && findHelm() !== undefined;

describe.skipIf(!possible)('a release to docker-registry, with helm', () => {
  const out = mkdtempSync(join(tmpdir(), 'release-'));
  const read = (name: string) => readFileSync(join(out, name), 'utf8');
  let registry: TestRegistry;
  beforeAll(async () => {
    registry = await startRegistry();
  }, 90_000);
  afterAll(async () => {
    await registry?.stop();
    rmSync(out, { recursive: true });
  });

  const execute = (program: string, args: string[], env = {}) =>
    run(program, args, { env: { ...process.env, ...registry.env, ...env }, allowFailure: true });
  const release = (args: string[], env = {}) => {
    const main = join(import.meta.dirname, 'main.ts');
    return execute(process.execPath, [main, '--registry', `${registry.host}/quorum`, '--out', out, ...args], env);
  };

  test('stops before building if the password is wrong', async () => {
    const auth = Buffer.from(`${registry.username}:wrong`).toString('base64');
    writeFileSync(join(out, 'auth.json'), JSON.stringify({ auths: { [registry.host]: { auth } } }));
    expect(await release([], { REGISTRY_AUTH_FILE: join(out, 'auth.json') })).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(`podman login ${registry.host}`),
    });
  }, 90_000);

  test('stops before building if the CA is not trusted', async () => {
    expect(await release([], { SSL_CERT_DIR: join(out, 'none') })).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(`/etc/containers/certs.d/${registry.host}/ca.crt`),
    });
  }, 90_000);

  test.skipIf(process.env.QUORUM_NIGHTLY !== '1')(
    'publishes a chart that needs no values, images by digest and their SBOM (QUORUM_NIGHTLY=1)',
    async () => {
      const result = await release(['--version', '1.2.3', '--pull-secret', 'registry']);
      expect(result.code, result.stderr).toBe(0);
      expect(result.stdout).toMatch(/WARNING: linux\/a\w+ /);
      const { images, chart, networkChart, files }: Release = JSON.parse(read('release.json'));
      for (const image of [...Object.values(images), files]) {
        expect(image).toMatch(/:1\.2\.3@sha256:/);
        const pulled = await execute('podman', ['pull', '--quiet', image]);
        expect(pulled.code, pulled.stderr).toBe(0);
      }

      const login = ['--registry-config', registry.authFile];
      const rendered = await execute(findHelm()!, ['template', chart.url, '--version', '1.2.3', ...login]);
      for (const text of [rendered.stdout, read('install.yaml')]) {
        expect(text, rendered.stderr).toContain(`image: "${images.operator}"`);
        expect(text).toMatch(new RegExp(`SIDECAR_IMAGE\\s+value: "${images['signer-sidecar']}"`));
        expect(text).toMatch(new RegExp(`DEFAULT_SOFTHSM_IMAGE\\s+value: "${images.softhsm}"`));
        expect(text).toMatch(/imagePullSecrets:\s+- name: registry/);
        expect(text).not.toContain('registry.example');
      }

      const provider = ['--version', '1.2.3', '-f', join(repository, 'examples/tenants/network.yaml')];
      const network = await execute(findHelm()!, ['template', networkChart.url, ...provider, ...login]);
      expect(network.stdout, network.stderr).toContain('kind: Consortium');

      expect(JSON.parse(read('quorumnode_v1alpha1.json')).properties.kind).toEqual({ enum: ['QuorumNode'] });

      const { dependencies }: Sbom = JSON.parse(read('sbom.cdx.json'));
      const content = (name: string) =>
        dependencies.find(({ ref }) => ref.startsWith(`pkg:oci/${name}@`))?.dependsOn.join();
      for (const part of ['npm/pkcs11js', 'npm/pg', 'generic/node', 'debian/libssl3']) {
        expect(content('signer-sidecar')).toContain(`${part}@`);
      }
      expect(content('operator')).not.toMatch(/npm\/(pkcs11js|vitest)@/);
      expect(content('softhsm')).toContain('debian/libsofthsm2@');
    },
    1_200_000,
  );
});
