/** Test bed of the gateway benchmarks: GoQuorum, and gateways with SoftHSM and a Postgres with fsync on. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TesseraConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { type Gateway, type GatewayOptions, startGateway } from '../gateway-process.ts';
import { missingForSigner } from '../signer/prerequisites.ts';
import { type Genesis, TokenChain } from './chain.ts';

/** Concurrent requests when a server is driven at full speed. */
export const IN_FLIGHT = 64;

export async function missing(): Promise<string | undefined> {
  const binary = process.env.GOQUORUM_BIN;
  if (!binary) return 'GOQUORUM_BIN is not set; the figure needs real GoQuorum';
  if (!existsSync(binary)) return `GOQUORUM_BIN names ${binary}, which does not exist`;
  return missingForSigner();
}

export class TestBed extends AsyncDisposableStack {
  async token(): Promise<TestToken> {
    return this.adopt(await makeTestToken(), ({ directory }) => rmSync(directory, { recursive: true, force: true }));
  }

  async postgres(): Promise<TestPostgres> {
    return this.adopt(await TestPostgres.start({ fsync: true }), (postgres) => postgres.stop());
  }

  /** Starts the stand-in for Tessera. `folder` has its TLS files. */
  async tessera(): Promise<TesseraConfig & { folder: string }> {
    const child = fork(join(repository, 'e2e/src/goquorum/local-tessera-main.ts'));
    this.defer(() => child.disconnect());
    const failed = once(child, 'exit').then(() => Promise.reject(new Error('the Tessera stand-in has exited')));
    return (await Promise.race([once(child, 'message'), failed]))[0];
  }

  async chain(holders: Readonly<Record<string, number>>, graphql?: boolean, genesis?: Genesis): Promise<TokenChain> {
    return this.adopt(await TokenChain.start(process.env.GOQUORUM_BIN!, holders, graphql, genesis), (chain) =>
      chain.stop(),
    );
  }

  async gateway(
    chain: TokenChain,
    token: TestToken,
    { config }: TestPostgres,
    options: Partial<GatewayOptions> = {},
  ): Promise<Gateway> {
    const { upstream, contract } = chain;
    const gateway = await startGateway({
      token,
      database: config,
      upstream,
      receiver: contract,
      logLevel: 'info',
      ...options,
    });
    return this.adopt(gateway, () => gateway.stop());
  }

  /** Direct sends need a separate chain, or they would pay for this gateway's ledger observer. */
  async single(
    policiesFor?: (contract: string) => GatewayOptions['policies'],
  ): Promise<{ chain: TokenChain; gateway: Gateway; postgres: TestPostgres }> {
    const token = await this.token();
    const postgres = await this.postgres();
    const chain = await this.chain({ [token.record.keys[0]!.address]: 0 });
    return {
      chain,
      postgres,
      gateway: await this.gateway(chain, token, postgres, { policies: policiesFor?.(chain.contract) }),
    };
  }
}
