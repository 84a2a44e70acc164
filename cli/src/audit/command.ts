import { command, type Runnable } from '../base/command-line.ts';
import { cluster, outputOption } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { readSignerKeys } from '../cluster/signer-keys.ts';
import { gatewayOptions, withGateway } from '../gateway/options.ts';
import { exportAuditFile, renderExport } from './export.ts';
import { renderAudit, verifyAuditFile } from './verify.ts';

export const audit: Runnable = command({
  name: 'audit',
  usage: ['export FILE [options]', 'verify FILE [options]'],
  description: `Export a signer's audit log, or verify an export offline. Exits with 1 if verification fails.

Record status.service.publicKey of the HsmSigner while you trust the cluster. If the key has changed, pass every key that the signer has used.

Permissions: export needs access to the gateway (docs/gateway-access.md) and a JWT with the scope audit:read. verify needs none, or with --signer, get on hsmsigners in the signer's namespace.`,
  examples: {
    'Export the whole log': 'export audit.jsonl -n demo-alpha --token-file token.jwt',
    'Verify an export with a public key that you recorded earlier': 'verify audit.jsonl --public-key "$PUBLIC_KEY"',
    'Verify it with the keys that the cluster reports now': 'verify audit.jsonl --signer demo-alpha/alpha-signer',
  },
  arguments: '<action> [file]',
  actions: {
    'export FILE': 'Write the log to a new FILE, which appears only when the export is complete.',
    'verify FILE': 'Verify the export in FILE. Use - for standard input.',
  },
  options: {
    '--public-key <KEY>': ['Public key that signs checkpoints, as 0x04 and 128 hex digits', []],
    '--signer <NS/NAME>':
      'For verify: use the current public keys of this HsmSigner. For export: the HsmSigner, as NS/NAME or NAME',
    '--checkpoint <FILE>': 'Gateway log or earlier export that contains the last known checkpoint',
    '--since <FILE>': 'File with the checkpoint after which the export begins',
    '--anchors <FILE>':
      'Blocks or transactions from a node, as JSON. Detects an export that was truncated before an anchored checkpoint',
    '--anchor-account <ADDRESS>': ['Account whose transactions count as anchors', []],
    '--signed-only': 'For export: omit the entries that no checkpoint covers yet, so that exports can be concatenated',
    ...outputOption,
    ...gatewayOptions,
  },
  async run(values, [action, file]) {
    if ((action !== 'verify' && action !== 'export') || file === undefined) {
      throw new Error(
        'usage: kubectl quorum audit verify FILE --public-key 0x04…, or kubectl quorum audit export FILE',
      );
    }
    if (action === 'export') {
      if ((values['public-key'][0] ?? values.checkpoint ?? values.anchors) !== undefined)
        throw new Error('audit export does not verify. Pass --public-key, --checkpoint and --anchors to audit verify');
      const [, namespace = values.namespace, signer] = /^(?:(.*)\/)?(.+)$/.exec(values.signer ?? '') ?? [];
      const summary = await withGateway({ ...values, namespace, signer }, (gateway) =>
        exportAuditFile(gateway, { file, since: values.since, tail: !values['signed-only'] }),
      );
      process.stdout.write(values.output === 'json' ? printableJson(summary) : renderExport(summary));
      return 0;
    }
    const known = values.signer === undefined ? [] : await readSignerKeys(cluster(values), values.signer);
    const report = await verifyAuditFile({
      file,
      publicKeys: [...values['public-key'], ...known],
      anchors: values.anchors,
      anchorAccounts: values['anchor-account'],
      checkpoint: values.checkpoint,
      since: values.since,
    });
    process.stdout.write(values.output === 'json' ? printableJson(report) : renderAudit(report));
    return report.ok ? 0 : 1;
  },
});
