/** What a dashboard is made of. */

export interface Panel {
  readonly title: string;
  readonly kind?: 'timeseries' | 'stat' | 'table';
  readonly unit?: string;
  /** PromQL to legend. */
  readonly queries: Readonly<Record<string, string>>;
}

export interface Board {
  readonly uid: string;
  readonly title: string;
  readonly panels: readonly Panel[];
}

/** Variables of every dashboard, as a matcher: the consortium. */
export const C = 'consortium=~"$consortium"';
/** Consortium and organization. */
export const CO = `${C},organization=~"$organization"`;
