import type { AccessSource } from '@quorum-operator/common/kube/credentials.ts';
import { cluster } from '../base/options.ts';
import { checkAdmission } from './admission.ts';
import { checkDns } from './dns.ts';
import { type DryRunOptions, dryRun } from './dry-run.ts';
import { checkNetwork } from './network.ts';
import { observe } from './observe.ts';
import { checkOperator, checkPlatform, checkVersion, type Platform, platformsOf } from './platform.ts';
import type { Check, Result } from './result.ts';
import { checkStorage } from './storage.ts';

export interface Report {
  readonly platforms: readonly Platform[];
  readonly results: readonly (Result & { readonly check: Check })[];
}

/** Runs every check, with reads and dry runs only. */
export async function diagnose(access: AccessSource, options: DryRunOptions = {}): Promise<Report> {
  const client = cluster({}, access);
  try {
    const observation = await observe(client);
    const checks: [Check, Result[]][] = [
      ['version', checkVersion(observation)],
      ['operator', checkOperator(observation)],
      ['platform', checkPlatform(observation)],
      ['storage', checkStorage(observation, options.storageClass)],
      ['network', checkNetwork(observation)],
      ['dns', checkDns(observation)],
      ['admission', checkAdmission(await dryRun(client, access, observation, options))],
    ];
    return {
      platforms: platformsOf(observation),
      results: checks.flatMap(([check, results]) => results.map((result) => ({ check, ...result }))),
    };
  } finally {
    await client.close();
  }
}
