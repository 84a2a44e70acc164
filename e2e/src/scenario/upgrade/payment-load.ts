/** A client in the cluster that pays through one Service, about twice a second. */
import { createHash } from 'node:crypto';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { gatewayUrl, organizationCa } from '@quorum-operator/tools/demo/network.ts';
import type { Attempt } from '../../../fixtures/client/pay.ts';
import { startClient } from './client-job.ts';
import type { SignerSetup } from './signer-setup.ts';

export interface PaymentLoad {
  /** Address of the token that it pays. */
  readonly token: string;
  /** The start of each receiver's address. */
  readonly receiverPrefix: string;
  attempts(): Promise<Attempt[]>;
  /** Waits until five further attempts in a row have this outcome, and returns all attempts. */
  untilFive(outcome: Attempt['outcome']): Promise<Attempt[]>;
}

export async function startPaymentLoad(
  cluster: Cluster,
  images: Images,
  { administrators: { organization, payer }, token }: SignerSetup,
  service: string,
): Promise<PaymentLoad> {
  const receiverPrefix = `0x${createHash('sha256').update(service).digest('hex').slice(0, 16)}`;
  const attempts = await startClient<Attempt>(cluster, images, {
    name: `pay-${service}`,
    args: ['pay'],
    env: {
      URL: gatewayUrl(organization, service),
      ERC20: token,
      RECEIVER_PREFIX: receiverPrefix,
      TOKEN_FILE: '/run/client/token',
      PASSWORD_FILE: '/run/client/password',
      NODE_EXTRA_CA_CERTS: '/run/client/ca.crt',
    },
    files: {
      token: await payer.jwt(),
      password: payer.password,
      'ca.crt': await organizationCa(cluster, organization),
    },
  });
  async function untilFive(outcome: Attempt['outcome']): Promise<Attempt[]> {
    let all = await attempts();
    const enough = all.length + 5;
    const arrived = async (): Promise<boolean> => {
      all = await attempts();
      return all.length >= enough && all.slice(-5).every((attempt) => attempt.outcome === outcome);
    };
    await until(arrived, () => `${outcome} at ${service}, after ${JSON.stringify(all.slice(-5))}`, 240_000, 2_000);
    return all;
  }
  return { token, receiverPrefix, attempts, untilFive };
}
