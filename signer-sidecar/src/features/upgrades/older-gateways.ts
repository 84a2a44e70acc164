/** During an upgrade, gateways of two releases share one database. */
import type { Store } from '../../adapters/store/store.ts';
import { olderGateway } from '../../base/errors.ts';

/** The features that an older gateway could get wrong. `migration` is the first one that a gateway with the feature has. */
const FEATURES = {
  quorum: {
    migration: 39,
    problem: 'the administrator quorum was not turned on: an older gateway shares the database and would ignore it',
    action: 'Finish the upgrade of the nodes, then repeat the request.',
  },
  freeze: {
    migration: 0,
    problem: 'the account was not frozen: an older gateway shares the database and would keep signing',
    action:
      'Finish the upgrade of the nodes, then freeze again. To stop signing now, disable the users (POST /v1/users/{id}/disable).',
  },
  // An older gateway would free the reference if an earlier version of the transaction is mined.
  replace: {
    migration: 30,
    problem:
      'the transaction was not replaced: an older gateway shares the database and could let its payment be made twice',
    action: 'Finish the upgrade of the nodes, then repeat the request.',
  },
  paymentFile: {
    migration: 34,
    problem: 'the approval request was not stored: an older gateway shares the database and cannot show its rows',
    action: 'Finish the upgrade of the nodes, then send the file again.',
  },
  call: {
    migration: 41,
    problem:
      'the approval request was not stored: an older gateway shares the database and would show the call as a payment',
    action: 'Finish the upgrade of the nodes, then repeat the request.',
  },
  payees: {
    migration: 42,
    problem:
      "the payees were not changed: an older gateway shares the database and would not know the organization's own",
    action: 'Finish the upgrade of the nodes, then repeat the request.',
  },
  sendReference: {
    migration: 31,
    problem:
      'the approval request was not stored: an older gateway shares the database and could sign it without its reference',
    action: 'Finish the upgrade of the nodes, or send the payment without sendReference.',
  },
};

/** @throws RpcError older_gateway while a gateway without the feature uses the database */
export async function requireUpgraded(
  store: Pick<Store, 'kind' | 'query'>,
  feature: keyof typeof FEATURES,
): Promise<void> {
  const { migration, problem, action } = FEATURES[feature];
  if (await hasOlderGateway(store, migration)) throw olderGateway(problem, action);
}

/**
 * Whether a gateway that knows no freeze and no token rules uses the database. Release 0.1.0 does not register in
 * `gateways`, but queries every two seconds under its application name, which a pooler may hide.
 * @param migration also counts gateways that lack this migration, from 30 on
 */
export async function hasOlderGateway(store: Pick<Store, 'kind' | 'query'>, migration?: number): Promise<boolean> {
  if (store.kind === 'embedded') return false;
  const [row] = await store.query<{ older: boolean }>(
    `SELECT EXISTS (SELECT 1 FROM gateways
         WHERE seen_at > now() - interval '1 minute' AND (controls_seen_at IS DISTINCT FROM seen_at
           OR CASE WHEN migration_seen_at = seen_at THEN migration ELSE 0 END < $1::integer))
       OR EXISTS (SELECT 1 FROM pg_stat_activity
         WHERE datname = current_database() AND application_name = 'quorum-operator-signer'
           AND (state <> 'idle' OR state_change > now() - interval '10 seconds') IS NOT FALSE) AS older`,
    [migration ?? 0],
    'gateways-older',
  );
  return row!.older;
}
