/** Demo step: the payee's view of a payment. */
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { getField } from '../cluster/kubectl.ts';
import { clusterFlags, type Workstation } from './commands.ts';
import { organizationNamespace } from './network.ts';
import { kubectlOf } from './tour.ts';
import type { Issuer } from './users.ts';
import { environmentOf } from './workstation.ts';

const NAMESPACE = ['-n', organizationNamespace('bravo')];

export interface Invoice {
  readonly token: string;
  readonly payee: string;
  readonly reference: string;
}

/** Makes bravo's signer follow the token, and returns an invoice for its account. */
export async function prepareInvoice(cluster: Cluster, token: string): Promise<Invoice> {
  const signer = ['hsmsigner/bravo-signer', ...NAMESPACE];
  const patch = JSON.stringify({ spec: { statements: { tokens: [token] } } });
  await cluster.kubectl(['patch', ...signer, '--type=merge', '-p', patch]);
  const payee = await getField(cluster, signer, '{.status.accounts[0].address}');
  // A reference is paid once, and the demo can run again.
  return { token, payee, reference: `invoice-${Date.now()}` };
}

/** Returns bravo's statement, once it shows the invoice and is reconciled. */
export function payeeStatement(
  workstation: Workstation,
  bravo: Issuer,
  { token, reference }: Invoice,
): Promise<string> {
  const args = ['quorum', 'statement', '--token', token, ...NAMESPACE, '--token-command', 'printenv DEMO_TOKEN'];
  let last = '';
  const read = async (): Promise<string> => {
    const env = { ...environmentOf(workstation), DEMO_TOKEN: await bravo.token('reader', 'signer:payments:read') };
    const { code, stdout, stderr } = await run(kubectlOf(workstation), [...args, ...clusterFlags(workstation)], {
      env,
      allowFailure: true,
    });
    last = stdout + stderr;
    return code === 0 && stdout.includes(reference) ? stdout : '';
  };
  return until(read, () => `bravo's statement:\n${last}`, 180_000, 2_000);
}
