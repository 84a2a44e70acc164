import { indexesLedger } from '@quorum-operator/common/api/ledger.ts';
import { fail, failUnmetRequirement, listed, notApplicable, pass, pending, type Verdict } from '../control.ts';
import type { GatewayObservation, MetricsObservation, Observations, OrganizationObservation } from '../observations.ts';
import { unknownIfSilent } from '../silence.ts';
import { isRestarting } from '../transient.ts';
import { nodesOfOrganization } from './lookups.ts';

const REMEDY =
  'Create an HsmSigner for the organization and name it in signerRef of its nodes. If it has one, check the metrics quorum_ledger_*.';
/** Maximum lag of the ledger observer, in blocks. */
const MAX_LAG = 50;

interface Query {
  /** Name of the query in docs/logging.md. */
  readonly query: string;
  /** Metric that contains the query's result. */
  readonly series: string;
  readonly at: 'observer' | 'gateways';
}

export function verifyLedgerQuery(
  organization: OrganizationObservation,
  observed: Observations,
  { query, series, at }: Query,
): Verdict {
  if (!organization.declared.hosted)
    return notApplicable('the organization runs in another cluster, where it observes the ledger');
  const nodes = nodesOfOrganization(observed, organization.name);
  if (nodes.length === 0) return notApplicable('the organization has no node in this cluster');
  const signers = observed.signers.filter((signer) => signer.organization === organization.name);
  if (signers.length > 0 && !signers.some(({ declared }) => indexesLedger(declared.spec)))
    return fail(
      'the organization has a node, but its ledger index is off',
      'Set spec.ledger.enabled: true in its HsmSigner.',
    );
  const scraped = [...nodes, ...ownPods(observed, organization.name)].flatMap(scrapeOf);
  if (scraped.length === 0)
    return unknownIfSilent(nodes, fail('no gateway of the organization could be scraped', REMEDY));
  const oldest = new Date(Math.min(...scraped.map((one) => one.at.getTime())));
  const observers = scraped.filter(({ metrics }) => metrics.get('quorum_ledger_leader') === 1);
  if (at === 'observer') {
    if (observers.length === 0) {
      const names = listed(nodes.map(({ name }) => name));
      if (signers.length === 0)
        return failUnmetRequirement(
          'signers',
          'the organization has no HsmSigner, so no gateway observes the ledger',
          REMEDY,
          names,
          oldest,
        );
      const toVerdict = isHandedOver(observed, organization.name) ? pending : fail;
      const gateways = signers.flatMap((one) => one.gateways);
      return unknownIfSilent(
        gateways,
        toVerdict('no gateway of the organization observes the ledger', REMEDY, names, oldest),
      );
    }
    const { node, metrics } = observers[0]!;
    const lag = metrics.get('quorum_ledger_lag_blocks');
    const refused = formatSeries(metrics, 'quorum_ledger_refused_total').filter((text) => !text.endsWith(' 0'));
    if (metrics.get('quorum_ledger_block') === undefined && refused.length > 0) {
      return fail(
        'the ledger observer rejects the blocks of its node',
        'Check quorum_ledger_refused_total and the log of the gateway. A block does not match its hash or seals.',
        `${node.name}: ${listed(refused)}, ${lag ?? 'unknown'} blocks behind`,
        oldest,
      );
    }
    // An observer that has just started has no position yet.
    if (lag === undefined || metrics.get('quorum_ledger_block') === undefined) {
      return unknownIfSilent([node], pending('the ledger observer has read no block yet', REMEDY, node.name, oldest));
    }
    if (lag > MAX_LAG) {
      return unknownIfSilent(
        [node],
        fail('the ledger observer is behind', REMEDY, `${node.name}: ${lag} blocks behind`, oldest),
      );
    }
  }
  const queried = at === 'observer' ? observers : scraped;
  const results = queried.flatMap(({ node, metrics }) =>
    formatSeries(metrics, series).map((text) => `${node.name} ${text}`),
  );
  if (results.length === 0 && query === 'accounts' && queried.every(({ metrics }) => hasNoTransactions(metrics))) {
    // A gateway's metrics count only from its own start. Queries over the whole ledger use the database.
    return pass(
      `the ${query} query returns a result`,
      'no transaction since the gateway started observing the ledger',
      oldest,
    );
  }
  if (results.length === 0)
    return unknownIfSilent(
      queried.map(({ node }) => node),
      fail(`the ${query} query returns no result`, REMEDY, '', oldest),
    );
  return pass(`the ${query} query returns a result`, listed(results), oldest);
}

/** Whether a signing gateway is restarting. If it was the observer, a gateway takes over within seconds. */
function isHandedOver({ signers }: Observations, organization: string): boolean {
  return signers.some((signer) => signer.organization === organization && (isRestarting(signer) || signer.restarting));
}

/** With placement Deployment the signer's pods observe the ledger, because the node pods have no database. */
function ownPods({ signers }: Observations, organization: string): readonly GatewayObservation[] {
  return signers
    .filter((signer) => signer.organization === organization && signer.declared.spec.placement === 'Deployment')
    .flatMap(({ gateways }) => gateways);
}

export function scrapeOf(
  node: GatewayObservation,
): { node: GatewayObservation; metrics: MetricsObservation; at: Date }[] {
  const { metrics } = node;
  return metrics !== undefined && 'value' in metrics ? [{ node, metrics: metrics.value, at: metrics.at }] : [];
}

function hasNoTransactions(metrics: MetricsObservation): boolean {
  const counts = [...metrics].filter(([series]) => series.startsWith('quorum_ledger_transactions_total'));
  return counts.length > 0 && counts.every(([, count]) => count === 0);
}

export function formatSeries(metrics: MetricsObservation, name: string): string[] {
  return [...metrics].flatMap(([series, value]) =>
    series === name || series.startsWith(`${name}{`) ? [`${series.slice(0, 120)} ${value}`] : [],
  );
}
