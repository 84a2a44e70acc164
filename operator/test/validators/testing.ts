import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import type { ValidatorSelection } from '@quorum-operator/common/api/validator-selection.ts';
import type { NodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { memberDirectory } from '../../src/controllers/consortium/members.ts';
import { RemoteValidatorVotes } from '../../src/controllers/consortium/voting/controller.ts';
import type { ControllerDeps } from '../../src/domain/deps.ts';
import { type MemberDirectory, renderDirectory } from '../../src/domain/directory/directory.ts';
import type { RemovalLock } from '../../src/domain/voting/removal-lock.ts';
import type { EventNote } from '../../src/runtime/events.ts';
import { consortium, observe } from '../consortium/testing.ts';
import { unchanged } from '../kube/preconditions.ts';
import { quorumNode } from '../quorum-node/testing.ts';

/** A test validator, the only one of its organization. */
export interface Party {
  readonly organization: string;
  readonly identity: NodeIdentity;
}

const enodeOf = ({ identity }: Party) => `enode://${identity.publicKey}@192.0.2.1:30303`;

/** Fake cluster with only the inputs of voting. Its member directory is rewritten after each reconcile. */
export class VotingCluster {
  readonly events: EventNote[] = [];
  readonly votes: RemoteValidatorVotes;
  role: 'Validator' | 'Member' = 'Validator';
  selection: ValidatorSelection | undefined;
  /** Annotations of the Consortium. */
  annotations: Record<string, string> = {};
  /** Metadata overrides for each organization's QuorumNode. `gone` means that it does not exist. */
  readonly nodes: Record<string, Partial<KubeObject['metadata']> | 'gone'> = {};
  readonly #here: readonly Party[];
  #declared: readonly Party[];
  #directory: MemberDirectory | undefined;

  /** @param here validators with a QuorumNode in this cluster */
  constructor(
    here: readonly Party[],
    declared: readonly Party[],
    gateways: Pick<ControllerDeps['gateways'], 'consensus'>,
    lock?: RemovalLock,
  ) {
    this.#here = here;
    this.#declared = declared;
    const informers = { of: (type: ResourceType) => this.#cache(type) };
    const events = { event: (_: KubeObject, note: EventNote) => this.events.push(note) };
    this.votes = new RemoteValidatorVotes({ informers, gateways, events, preconditions: unchanged } as never, lock);
    this.#write();
  }

  /** Changes `spec.validators`. The directory follows at the next reconcile. */
  declare(declared: readonly Party[]): void {
    this.#declared = declared;
  }

  /** Runs the validators controller once, then rewrites the directory as the Consortium controller would. */
  async reconcile(change = (consortium: Consortium): Consortium => consortium): Promise<void> {
    const log = { debug: () => undefined } as never;
    await this.votes.reconcile(change(this.#consortium()), log);
    this.#write();
  }

  get directory(): MemberDirectory {
    return this.#directory!;
  }

  get condition() {
    return this.votes.state('demo')?.condition;
  }

  #isHere({ organization }: Party): boolean {
    return this.#here.some((party) => party.organization === organization);
  }

  #consortium(): Consortium {
    const organizations = [...this.#here, ...this.#declared].map((party) => party.organization);
    const one = consortium(
      {
        ...(this.#declared.length === 0 && { genesis: { import: { genesis: '{}' } } }),
        validators: this.#declared.map((party) =>
          this.#isHere(party)
            ? { organization: party.organization, node: 'validator' }
            : { organization: party.organization, address: party.identity.address, enode: enodeOf(party) },
        ),
        organizations: [...new Set(organizations)].map((name) =>
          this.#here.some(({ organization }) => organization === name)
            ? { name }
            : { name, hosted: false, remote: { cidrs: ['192.0.2.0/24'] } },
        ),
      },
      { genesis: { sha256: '', configHash: '', chainId: 83210, validatorSelection: this.selection } },
    );
    return { ...one, metadata: { ...one.metadata, annotations: this.annotations } };
  }

  #write(): void {
    const observation = observe(this.#consortium());
    const nodes = observation.nodes.map((node) => {
      const value = this.#here.find(({ organization }) => organization === node.organization)!.identity;
      return { ...node, key: { kind: 'present' as const, value } };
    });
    const votes = this.votes.state('demo');
    this.#directory = memberDirectory({ ...observation, nodes, stored: this.#directory, votes });
  }

  #cache(type: ResourceType) {
    const nodes = () =>
      this.#here.flatMap(({ organization, identity }) => {
        const change = this.nodes[organization] ?? {};
        if (change === 'gone') return [];
        const metadata = { name: 'validator', namespace: `demo-${organization}`, ...change };
        return [{ ...quorumNode({ organization, role: this.role }, metadata), status: { address: identity.address } }];
      });
    return {
      byIndex: nodes,
      get: (_: Key) => {
        if (type === CONSORTIUMS) return this.#consortium();
        if (type === PODS) return { status: { podIP: '127.0.0.1' } };
        if (type === CONFIGMAPS) return { data: { 'ca.crt': 'PEM', 'members.json': renderDirectory(this.directory) } };
        return type === QUORUMNODES ? nodes()[0] : undefined;
      },
    };
  }
}
