import type { CustomResourceDefinition } from '../src/kube/manifests.ts';
import { poll } from './until.ts';

/**
 * Waits until every CRD of the cluster is established. `kubectl wait` cannot do this: it exits with an error if a new
 * CRD has no conditions yet.
 */
export function waitForCrds(
  kubectl: (args: string[]) => Promise<{ stdout: string }>,
  timeoutMs = 60_000,
): Promise<void> {
  async function allEstablished(): Promise<boolean> {
    const { stdout } = await kubectl(['get', 'crd', '-o', 'json']);
    const { items }: { items: CustomResourceDefinition[] } = JSON.parse(stdout);
    const waiting = items.filter((crd) => !isEstablished(crd)).map(({ metadata }) => metadata.name);
    if (waiting.length > 0) throw new Error(`not established: ${waiting.join(', ')}`);
    return items.length > 0;
  }
  return poll(allEstablished, { timeoutMs, what: 'the CRDs' });
}

export function isEstablished({ status }: CustomResourceDefinition): boolean {
  return status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True') ?? false;
}
