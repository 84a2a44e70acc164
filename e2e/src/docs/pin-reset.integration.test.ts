import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { hasPkcs11Tool, ImportBench, PIN } from '@quorum-operator/signer-sidecar/test/token/import-fixture.ts';
import { expect, onTestFinished, test } from 'vitest';
import { commandsWith } from './page.ts';

const KUBECTL_STAND_IN = `kubectl() { case "$1 $2" in
  'get secret') echo "$ARCHIVE" ;; 'get hsmsigner') echo "$SERIAL" ;; 'patch secret') cat patch.json ;;
esac; }\n`;
const key = (name: string) => ({ name, label: name });

test.skipIf(!hasPkcs11Tool)("PinRefused's commands reset only the PIN of the chosen token (pkcs11-tool)", async () => {
  const bench = new ImportBench();
  onTestFinished(() => bench.remove());
  // As in a cluster, one label begins with the other.
  const service = { label: 'accounts-service', keys: [key('service')] };
  await bench.init([key('default')], { service });

  const reset = (SERIAL: string, pin: string): string => {
    const commands = commandsWith('runbooks/PinRefused.md', '--init-pin', { signer: 'accounts', namespace: 'alpha' });
    // The flags replace the tool's prompts.
    const script = KUBECTL_STAND_IN + commands.replace('--init-pin', `$& --so-pin ${PIN} --new-pin ${pin} >&2`);
    const env = { ...process.env, SERIAL, ARCHIVE: bench.secret['token.tar.gz']!.toString('base64') };
    const patch = execFileSync('bash', ['-ec', script], { cwd: mkdtempSync(join(bench.folder, 'reset-')), env });
    bench.secret['token.tar.gz'] = Buffer.from(JSON.parse(patch.toString()).data['token.tar.gz'], 'base64');
    return bench.file(pin, pin);
  };
  const pins = {
    accountFile: reset(bench.record.serial, 'account-pin'),
    serviceFile: reset(bench.record.service!.serial, 'service-pin'),
  };
  const added = { pins, service: { ...service, keys: [...service.keys, key('another')] } };
  expect(await bench.init([key('default'), key('second')], added)).toBe('keys added');
});
