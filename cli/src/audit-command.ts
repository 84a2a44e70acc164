import { readSignerKeys, renderAudit, verifyAuditFile } from './audit.ts';
import { command, type Runnable } from './command-line.ts';
import { cluster, clusterOptions, outputOption } from './options.ts';

export const audit: Runnable = command({
  name: 'audit',
  usage: ['verify FILE [options]'],
  description: `Verify an export of a signer's audit log offline. Exits with 1 if verification fails.

Record status.service.publicKey of the HsmSigner while you trust the cluster. If the key has changed, pass every key that the signer has used.

Permissions: none. With --signer, get on hsmsigners in the signer's namespace.`,
  examples: {
    'Verify an export with a public key that you recorded earlier': 'verify audit.jsonl --public-key "$PUBLIC_KEY"',
    'Verify it with the keys that the cluster reports now': 'verify audit.jsonl --signer demo-alpha/alpha-signer',
  },
  arguments: '<action> [file]',
  actions: { 'verify FILE': 'Verify the export in FILE. Use - for standard input.' },
  options: {
    '--public-key <KEY>': ['Public key that signs checkpoints, as 0x04 and 128 hex digits', []],
    '--signer <NS/NAME>': 'Use the current public keys of this HsmSigner',
    '--checkpoint <FILE>': 'Gateway log or earlier export that contains the last known checkpoint',
    '--since <FILE>': 'File with the checkpoint after which the export begins',
    '--anchors <FILE>':
      'Blocks or transactions from a node, as JSON. Detects an export that was truncated before an anchored checkpoint',
    '--anchor-account <ADDRESS>': ['Account whose transactions count as anchors', []],
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, [action, file]) {
    if (action !== 'verify' || file === undefined) {
      throw new Error('usage: kubectl quorum audit verify FILE --public-key 0x04…');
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
    process.stdout.write(values.output === 'json' ? `${JSON.stringify(report, null, 2)}\n` : renderAudit(report));
    return report.ok ? 0 : 1;
  },
});
