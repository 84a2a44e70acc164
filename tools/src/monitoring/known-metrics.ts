/** Metrics that are not ours, with their labels: what alerts and dashboards may use beside the registries of our programs. */

/** geth's own, GoQuorum 24.4.1, as measured on a running network; it puts no labels to them, and makes some at their first use only. */
export const gethMetrics = [
  'chain_head_block',
  'chain_reorg_executes',
  'eth_db_chaindata_disk_size',
  'p2p_egress_istanbul_100_0x15_packets',
  'p2p_peers',
  'system_memory_used',
  'txpool_pending',
  'txpool_queued',
] as const;

/** Those that geth makes at their first use. */
export const gethLater: readonly string[] = ['p2p_egress_istanbul_100_0x15_packets'];

/** kube-state-metrics, and what Prometheus makes itself. */
export const otherMetrics: Readonly<Record<string, readonly string[]>> = {
  kube_cronjob_status_last_successful_time: ['namespace', 'cronjob'],
  ALERTS: ['alertname', 'alertstate', 'severity'],
  up: [],
};

/** Labels that the chart's monitors put to every series they scrape. */
export const scrapeLabels = [
  'consortium',
  'organization',
  'node',
  'namespace',
  'pod',
  'container',
  'job',
  'instance',
] as const;

/** A selector of a PromQL expression: a metric, and the labels that are used with it. */
export interface Use {
  readonly metric: string;
  readonly labels: readonly string[];
}

const WORDS = new Set([
  'by',
  'on',
  'without',
  'ignoring',
  'and',
  'or',
  'unless',
  'group_left',
  'group_right',
  'bool',
  'inf',
  'nan',
]);

/**
 * Metrics and labels of an expression, by its tokens: enough to find a name that does not exist. Labels of `by (…)` and `on (…)`
 * are told for every metric of the expression. Metrics that are asked for by a pattern of their name are told as `~pattern`.
 */
export function usesOf(expression: string): Use[] {
  const grouped: string[] = [];
  const text = expression
    .replace(/\b(?:by|on|without|ignoring|group_left|group_right)\s*\(([^)]*)\)/g, (_, labels: string) => {
      grouped.push(
        ...labels
          .split(',')
          .map((label) => label.trim())
          .filter(Boolean),
      );
      return ' ';
    })
    .replace(/\[[^\]]*\]|\boffset\s+\w+/g, ' ');
  const uses: Use[] = [];
  const labelsIn = (selector: string) =>
    [...selector.matchAll(/([a-zA-Z_][a-zA-Z0-9_]*)\s*(?:=~|!~|!=|=)\s*"/g)].map(([, label]) => label!);
  for (const [selector, pattern] of text.matchAll(/(?<![\w:])\{__name__=~"([^"]*)"[^}]*\}/g)) {
    uses.push({ metric: `~${pattern}`, labels: labelsIn(selector).filter((label) => label !== '__name__') });
  }
  const named = text.replace(/(?<![\w:])\{__name__=~"[^"]*"[^}]*\}/g, ' ');
  for (const match of named.matchAll(/([a-zA-Z_:][a-zA-Z0-9_:]*)\s*(\{(?:"[^"]*"|[^}"])*\})?(\s*\()?/g)) {
    const [, metric, selector = '', call] = match as unknown as [string, string, string?, string?];
    if (call !== undefined || WORDS.has(metric.toLowerCase())) continue;
    uses.push({ metric, labels: labelsIn(selector) });
  }
  // strings in selectors hold no metrics: they were taken with their selector
  return uses.map(({ metric, labels }) => ({ metric, labels: [...new Set([...labels, ...grouped])] }));
}
