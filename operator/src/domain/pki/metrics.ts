import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { Gauge, type Registry } from 'prom-client';
import { inspect } from './inspect.ts';
import { isOfBackup, secretText } from './secrets.ts';
import type { CertificateStatus } from './status.ts';

interface CertificateSources {
  secrets(): readonly Secret[];
  /** Certificates whose Secrets are not cached, taken from resource statuses. */
  others(): readonly (Pick<CertificateStatus, 'name' | 'notAfter'> & { readonly namespace: string })[];
}

export function certificateMetrics(registry: Registry, sources: CertificateSources): void {
  // Cached by object identity. A changed Secret is a new object.
  const parsed = new WeakMap<Secret, number | undefined>();
  const expiry = (secret: Secret): number | undefined => {
    if (!parsed.has(secret)) parsed.set(secret, expiryOf(secret));
    return parsed.get(secret);
  };
  const gauge: Gauge<'namespace' | 'name'> = new Gauge({
    name: 'quorum_certificate_not_after_seconds',
    help: 'Unix time at which the certificate in a Secret expires.',
    labelNames: ['namespace', 'name'],
    registers: [registry],
    collect: () => {
      gauge.reset();
      for (const { namespace, name, notAfter } of sources.others()) {
        gauge.set({ namespace, name }, Date.parse(notAfter) / 1000);
      }
      for (const secret of sources.secrets()) {
        const seconds = expiry(secret);
        const { namespace = '', name } = secret.metadata;
        if (seconds !== undefined) gauge.set({ namespace, name }, seconds);
      }
    },
  });
}

function expiryOf(secret: Secret): number | undefined {
  const pem = secret.type === 'kubernetes.io/tls' && !isOfBackup(secret) ? secretText(secret, 'tls.crt') : undefined;
  try {
    return pem === undefined ? undefined : Math.floor(inspect(pem).notAfter.getTime() / 1000);
  } catch {
    // The controller that uses the Secret reports a damaged certificate.
    return undefined;
  }
}
