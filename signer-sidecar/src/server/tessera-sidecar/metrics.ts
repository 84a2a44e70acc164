import type { DatabaseState } from '@quorum-operator/common/contracts/tessera-status.ts';

/** Labels that identify one Tessera across all clusters. */
export interface MetricLabels {
  readonly consortium: string;
  readonly organization: string;
  readonly tessera: string;
}

const LINE = /^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{[^}]*\})?\s+(-?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?|NaN|[+-]Inf)\s*$/;

/**
 * Converts Tessera's bare lines (`tessera_P2P_GET_upCheck_AverageTime_ms 1.2`) to the Prometheus text format, with
 * snake-case names, TYPE, HELP and `labels`. Lines that are not metrics are dropped and counted.
 */
export function tesseraMetrics(text: string, labels: MetricLabels): string {
  const suffix = labelText(labels);
  const families = new Map<string, { type: 'counter' | 'gauge'; samples: string[] }>();
  let dropped = 0;
  for (const line of text.split('\n')) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const found = LINE.exec(line.trim());
    if (found === null) {
      dropped++;
      continue;
    }
    const counter = /(?:RequestCount|_Count)$/.test(found[1]!);
    const name = snakeCase(found[1]!) + (counter ? '_total' : '');
    const family = families.get(name) ?? { type: counter ? 'counter' : 'gauge', samples: [] };
    family.samples.push(`${name}${suffix} ${found[2]}`);
    families.set(name, family);
  }
  const lines: string[] = [];
  for (const [name, { type, samples }] of [...families].sort(([a], [b]) => (a < b ? -1 : 1))) {
    // A family may have one sample per label set. If two Tessera names collide, the last one wins.
    lines.push(
      `# HELP ${name} As reported by Tessera's third-party server.`,
      `# TYPE ${name} ${type}`,
      samples.at(-1)!,
    );
  }
  lines.push(
    ...gauge(
      'tessera_metrics_lines_dropped',
      "Lines in Tessera's metrics output that were dropped because they are not valid metrics.",
      suffix,
      dropped,
    ),
  );
  return `${lines.join('\n')}\n`;
}

export function upMetric(up: boolean, labels: MetricLabels): string {
  const lines = gauge(
    'quorum_tessera_up',
    'Whether Tessera responded on the loopback interface.',
    labelText(labels),
    up ? 1 : 0,
  );
  return `${lines.join('\n')}\n`;
}

export function stateMetrics(
  { ready, database }: { ready: boolean; database: DatabaseState['state'] },
  labels: MetricLabels,
): string {
  const suffix = labelText(labels);
  const help = 'Whether Tessera responds, has its keys and reaches its database.';
  const lines = gauge('quorum_tessera_ready', help, suffix, ready ? 1 : 0);
  if (database !== 'unknown') {
    const reaches = "Whether Tessera's database is reachable and accepts payloads.";
    lines.push(...gauge('quorum_tessera_database_up', reaches, suffix, database === 'reachable' ? 1 : 0));
  }
  return `${lines.join('\n')}\n`;
}

function gauge(name: string, help: string, suffix: string, value: number): string[] {
  return [`# HELP ${name} ${help}`, `# TYPE ${name} gauge`, `${name}${suffix} ${value}`];
}

function snakeCase(name: string): string {
  return name.replace(/([a-z0-9])([A-Z])/g, '$1_$2').toLowerCase();
}

export function labelText(labels: object): string {
  const escaped = (value: string) => value.replace(/[\\"\n]/g, (found) => (found === '\n' ? '\\n' : `\\${found}`));
  return `{${Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(',')}}`;
}
