export interface Panel {
  readonly title: string;
  readonly kind?: 'timeseries' | 'stat' | 'table';
  readonly unit?: string;
  /** Legends by PromQL query. */
  readonly queries: Readonly<Record<string, string>>;
}

export interface Board {
  readonly uid: string;
  readonly title: string;
  readonly panels: readonly Panel[];
}

/** Label matcher for the dashboards' consortium variable. */
export const C = 'consortium=~"$consortium"';
/** Label matcher for the consortium and organization variables. */
export const CO = `${C},organization=~"$organization"`;
