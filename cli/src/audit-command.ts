import { keysOfSigner, renderAudit, verifyAuditFile } from './audit.ts';
import { command, type Runnable } from './command-line.ts';
import { cluster, clusterOptions, outputOption } from './options.ts';

export const audit: Runnable = command({
  name: 'audit',
  usage: ['verify FILE [options]'],
  description: `Verifies an export of a signer's audit log offline. Exits with 1 if it finds a fault. Record status.service.publicKey of the HsmSigner while you trust it, and pass each key that it has had.

Permissions: none; with --signer, get on hsmsigners in its namespace.`,
  arguments: '<action> [file]',
  actions: { 'verify FILE': 'the export; - reads standard input' },
  options: {
    '--public-key <KEY>': ['key that signs checkpoints: 0x04 and 128 hex digits', []],
    '--signer <NS/NAME>': 'use the current keys of this HsmSigner',
    '--checkpoint <FILE>': "last checkpoint known from a sidecar's log or an earlier export",
    '--since <FILE>': 'checkpoint after which the export begins',
    '--anchors <FILE>': 'blocks or transactions as JSON from a node; reveals an anchored end that was cut off',
    '--anchor-account <ADDRESS>': ['account whose transactions count as anchors', []],
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, [action, file]) {
    if (action !== 'verify' || file === undefined) {
      throw new Error('write kubectl quorum audit verify FILE --public-key 0x04…');
    }
    const known = values.signer === undefined ? [] : await keysOfSigner(cluster(values), values.signer);
    const report = await verifyAuditFile({
      file,
      publicKeys: [...values['public-key'], ...known],
      anchors: values.anchors,
      anchorAccounts: values['anchor-account'],
      checkpoint: values.checkpoint,
      since: values.since,
    });
    process.stdout.write(values.output === 'json' ? `${JSON.stringify(report, null, 2)}\n` : renderAudit(report));
    return report.ok ? 0 : 1;
  },
});
