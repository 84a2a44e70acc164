import { readFile } from 'node:fs/promises';
import { HSMSIGNERS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { parseKeyPair } from '@quorum-operator/common/formats/key-file.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { cluster, clusterOptions } from '../base/options.ts';
import { sealTesseraKey } from './tessera-key.ts';

/** The error omits the path, in case the key itself was passed in its place. */
function readKeyFile(option: string, path: string): Promise<Buffer> {
  return readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw new Error(`${option}: the file cannot be read (${code}). Pass the path of the key file`);
  });
}

export const seal: Runnable = command({
  name: 'seal',
  usage: ['tessera-key NAME -n NAMESPACE --signer SIGNER --private-key FILE --public-key FILE [options]'],
  description: `Encrypt an existing Tessera key locally with the public sealing key of an HsmSigner. Only the signer's HSM can decrypt the result. The command changes nothing in the cluster.

Create the Secret before you add the key to spec.keys. If the Secret is missing, the operator generates a new key.

Permissions: get on hsmsigners and tesseranodes.`,
  examples: {
    'Print the Secret for an existing key pair':
      'tessera-key alpha-tessera -n demo-alpha --signer alpha-signer --private-key tm.key --public-key tm.pub',
  },
  arguments: '<target> [name]',
  actions: { 'tessera-key NAME': 'Print the Secret for this TesseraNode as JSON.' },
  options: {
    '-n, --namespace <NS>': 'Namespace of the TesseraNode',
    '--signer <SIGNER>': 'Name of the HsmSigner, as in spec.keys[].hsmSealed.signerRef',
    '--signer-namespace <NS>': 'Namespace of the HsmSigner. Default: the namespace of the TesseraNode',
    '--private-key <FILE>': 'Tessera private key file (.key), without password protection',
    '--public-key <FILE>': 'Tessera public key file (.pub)',
    '--key <KEY>': ['Name of the entry in spec.keys', 'default'],
    ...clusterOptions,
  },
  async run(values, [target, name]) {
    const { namespace, signer: signerName, 'private-key': privatePath, 'public-key': publicPath } = values;
    if (target !== 'tessera-key' || !name || !namespace || !signerName || !privatePath || !publicPath)
      throw new Error('tessera-key NAME, -n, --signer, --private-key and --public-key are required');
    const pair = parseKeyPair(
      {
        privateKey: await readKeyFile('--private-key', privatePath),
        publicKey: await readKeyFile('--public-key', publicPath),
      },
      { privateKey: privatePath, publicKey: publicPath },
    );
    const client = cluster(values);
    try {
      const signerNamespace = values['signer-namespace'] ?? namespace;
      const signer = await client.get(HSMSIGNERS, { namespace: signerNamespace, name: signerName });
      if (!signer)
        throw new Error(
          `HsmSigner ${signerNamespace}/${signerName} does not exist. Check --signer and --signer-namespace`,
        );
      const tessera = await client.get(TESSERANODES, { namespace, name });
      const secret = sealTesseraKey({ name, namespace, keyName: values.key, signer, tessera }, pair);
      console.log(JSON.stringify(secret, null, 2));
      return 0;
    } finally {
      pair.privateKey.fill(0);
      await client.close();
    }
  },
});
