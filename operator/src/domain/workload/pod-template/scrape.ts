import { ports } from '@quorum-operator/common/base/names.ts';

/** Annotations for a Prometheus that discovers targets by Service. Scraping still requires a client certificate. */
export const scrapeAnnotations: Record<string, string> = {
  'prometheus.io/scrape': 'true',
  'prometheus.io/scheme': 'https',
  'prometheus.io/port': String(ports.ops),
  'prometheus.io/path': '/metrics',
};

/**
 * Extra name in the certificate of a signer Deployment. Its pods share one Service, so Prometheus scrapes them by
 * address, and can verify only one fixed name for all of them.
 */
export const SIGNER_SCRAPE_NAME = 'quorum-signer.svc';
