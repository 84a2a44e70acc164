/** For each alert: series under which it fires, with the words it then says, and series under which it must be quiet. */

/** Name and labels to values in promtool's notation, a value every 15 seconds from time 0. */
type Series = Readonly<Record<string, string>>;

export interface Case {
  readonly fires: Series;
  /** Others under which it fires with the same words. */
  readonly firesToo?: Series;
  /** When it is looked at, promtool's duration. */
  readonly at: string;
  /** Labels besides alertname and severity. */
  readonly labels: Readonly<Record<string, string>>;
  readonly summary: string;
  readonly quiet: Series;
}

export const who = 'consortium="demo",organization="alpha",node="alpha-member"';
export const labels = { consortium: 'demo', organization: 'alpha', node: 'alpha-member' };
export const control = 'consortium="demo",control="client.tls",scope="QuorumNode/demo-alpha/alpha-member"';
export const validator = 'validator="0xa1",member="bravo-validator"';
export const backup = 'namespace="demo-alpha",consortium="demo",organization="alpha"';
