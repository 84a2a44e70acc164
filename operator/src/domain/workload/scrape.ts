import { ports } from '@quorum-operator/common/base/names.ts';

/** Annotations for a Prometheus that discovers targets by Service. Scraping still requires a client certificate. */
export const scrapeAnnotations: Record<string, string> = {
  'prometheus.io/scrape': 'true',
  'prometheus.io/scheme': 'https',
  'prometheus.io/port': String(ports.ops),
  'prometheus.io/path': '/metrics',
};
