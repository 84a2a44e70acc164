import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { CONFIGMAPS, SECRETS, SERVICES } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { peerService } from '../../domain/consensus/peer-service.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { nodeKeySecret } from '../../domain/directory/node-key-secret.ts';
import { CA_DAYS } from '../../domain/pki/rotate.ts';
import { type Reason, reasons } from '../../domain/reasons/consortium.ts';
import type { Rejections } from '../../runtime/rejections.ts';
import { caSecret } from './build/ca-secret.ts';
import { genesisConfigMap } from './build/genesis-config-map.ts';
import type { Decision, Step } from './decide.ts';
import { genesisData } from './genesis-source.ts';

type PerformDeps = Pick<ControllerDeps, 'applier' | 'client' | 'events' | 'now' | 'preconditions'> & {
  readonly rejections: Rejections;
};

/** Keys, CAs and the genesis are only created, so an object that appeared in the meantime is kept. */
export async function perform(deps: PerformDeps, consortium: Consortium, decision: Decision): Promise<void> {
  await deps.preconditions.requireUnchanged(consortium);
  await mapConcurrently(decision.steps, (step) =>
    deps.rejections.attemptIn(namespaceOfStep(step), () => performStep(deps, consortium, decision, step)),
  );
}

export function namespaceOfStep(step: Step): string {
  return ('node' in step ? step.node : step).namespace;
}

async function performStep(deps: PerformDeps, consortium: Consortium, decision: Decision, step: Step): Promise<void> {
  const note = (reason: Reason, message: string) => deps.events.event(consortium, { type: 'Normal', reason, message });
  const name = consortium.metadata.name;
  switch (step.kind) {
    case 'authority': {
      const { organization, namespace } = step;
      const ca = await createCa({
        commonName: `${name}/${organization}`,
        now: deps.now(),
        days: CA_DAYS,
      });
      const secret = caSecret({ consortium: name, organization, namespace }, ca);
      const { created } = await deps.applier.createOnly(SECRETS, secret, null);
      if (created)
        note(
          reasons.AuthorityCreated,
          `Created the CA of organization ${organization} in Secret ${namespace}/organization-ca.`,
        );
      return;
    }
    case 'nodeKey': {
      const { organization, namespace, name: node } = step.node;
      const key = generateNodeKey();
      const secret = nodeKeySecret({ consortium: name, organization, namespace, node }, key);
      const { created } = await deps.applier.createOnly(SECRETS, secret, null);
      if (created)
        note(
          reasons.NodeKeyCreated,
          `Created the node key of validator ${key.address} in Secret ${namespace}/${node}-nodekey. Back up this Secret.`,
        );
      return;
    }
    case 'peerService': {
      const { organization, namespace, name: node } = step.node;
      await deps.applier.apply(SERVICES, peerService({ consortium: name, organization, namespace, node }));
      return;
    }
    case 'discardGenesis':
      await deps.client.delete(CONFIGMAPS, { namespace: step.namespace, name: objectNames.genesis(name) });
      return;
    case 'genesis': {
      const { organization, namespace } = step;
      if (decision.genesis.kind !== 'known') return;
      const scope = { consortium: name, organization, namespace };
      const configMap = genesisConfigMap(scope, genesisData(decision.genesis), consortium.metadata.uid);
      const { created, object } = await deps.applier.createOnly(CONFIGMAPS, configMap, null);
      if (!created && storedGenesis(object) === decision.genesis.text) {
        const metadata = { resourceVersion: object.metadata.resourceVersion, labels: configMap.metadata.labels };
        await deps.client.patch(CONFIGMAPS, keyOf(object), { metadata, immutable: true });
      }
      const restored = consortium.status?.genesis?.sha256 === decision.genesis.sha256;
      const reason = restored ? reasons.GenesisRestored : reasons.GenesisCreated;
      if (created)
        note(
          reason,
          `Stored the genesis with SHA-256 ${decision.genesis.sha256} in ConfigMap ${namespace}/${name}-genesis.`,
        );
      return;
    }
  }
}
