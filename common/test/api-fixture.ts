import {
  customResourceDefinition,
  kindDefinitions,
  reportDefinitions,
  reportResourceDefinition,
} from '../src/api/crd.ts';
import type { ApiClient } from './api-server/api-client.ts';

export async function installCrds(api: ApiClient): Promise<void> {
  const crds = [...kindDefinitions.map(customResourceDefinition), ...reportDefinitions.map(reportResourceDefinition)];
  for (const crd of crds) {
    const reply = await api.apply(crd);
    if (reply.status >= 300) throw new Error(`CRD of ${crd.spec.names.kind} is refused: ${reply.text}`);
  }
  const deadline = performance.now() + 30_000;
  for (const { resource } of [...kindDefinitions, ...reportDefinitions]) {
    const path = `/apis/${resource.group}/${resource.version}/${resource.plural}`;
    while ((await api.request('GET', path, { query: { limit: '1' } })).status !== 200) {
      if (performance.now() > deadline) throw new Error(`${resource.plural} are not served after 30 s`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}
