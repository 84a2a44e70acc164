import { ports } from '@quorum-operator/common/base/names.ts';

/** For a Prometheus that finds its targets by annotations of Services. The client certificate is asked of it all the same. */
export const scrapeAnnotations: Record<string, string> = {
  'prometheus.io/scrape': 'true',
  'prometheus.io/scheme': 'https',
  'prometheus.io/port': String(ports.ops),
  'prometheus.io/path': '/metrics',
};
