import {
  customResourceDefinition,
  kindDefinitions,
  reportDefinitions,
  reportResourceDefinition,
} from '../src/api/crd.ts';
import type { ApiClient } from './api-server/api-client.ts';
import { until } from './until.ts';

export async function installCrds(api: ApiClient): Promise<void> {
  const crds = [...kindDefinitions.map(customResourceDefinition), ...reportDefinitions.map(reportResourceDefinition)];
  for (const crd of crds) {
    const reply = await api.apply(crd);
    if (reply.status >= 300) throw new Error(`CRD of ${crd.spec.names.kind} is refused: ${reply.text}`);
  }
  for (const { resource } of [...kindDefinitions, ...reportDefinitions]) {
    const path = `/apis/${resource.group}/${resource.version}/${resource.plural}`;
    const isServed = async () => (await api.request('GET', path, { query: { limit: '1' } })).status === 200;
    await until(isServed, `${resource.plural} to be served`);
  }
}
