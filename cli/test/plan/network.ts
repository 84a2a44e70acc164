/** The manifests of a network with every kind of workload, and edits of them. */
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { parseManifests } from '../../src/manifests/parse.ts';
import type { Input } from '../../src/plan/revision.ts';

const ORGANIZATIONS = ['alpha', 'bravo', 'charlie', 'delta'];
export const TOKEN = `0x${'70'.repeat(20)}`;
export const PAYEE = `0x${'a1'.repeat(20)}`;

export class Manifests {
  readonly name: string;
  all: Manifest[];

  constructor(name: string) {
    this.name = name;
    const spec = {
      environment: 'Development',
      chainId: 83210,
      genesis: { create: { privacy: true } },
      validators: ORGANIZATIONS.map((organization) => ({ organization, node: `${organization}-validator` })),
      organizations: ORGANIZATIONS.map((organization) => ({ name: organization })),
    };
    this.all = [{ apiVersion: 'quorum-operator.io/v1alpha1', kind: 'Consortium', metadata: { name }, spec }];
    for (const organization of ORGANIZATIONS)
      this.add('QuorumNode', `${organization}-validator`, { role: 'Validator' });
    const policies = [
      { name: 'payers', roles: ['payer'], tokens: [{ address: TOKEN, maxPerDay: '1000', recipients: [PAYEE] }] },
    ];
    const database = { provision: { storage: { size: '1Gi' } } };
    this.add('HsmSigner', 'alpha-signer', { policies, database });
    this.add('HsmSigner', 'bravo-signer', { policies, database, placement: 'Deployment' });
    this.addTessera('alpha');
    const references = { tesseraRef: { name: 'alpha-tessera' }, signerRef: { name: 'alpha-signer' } };
    this.add('QuorumNode', 'alpha-member', { role: 'Member', storage: { size: '1Gi' }, ...references });
    this.add('QuorumNode', 'bravo-member', { role: 'Member' });
  }

  get consortium(): Manifest {
    return this.all[0]!;
  }

  named(name: string): Manifest {
    return this.all.find(({ metadata }) => metadata.name === name)!;
  }

  /** Merges fields into the spec of a resource. Undefined removes a field. */
  set(name: string, fields: object): void {
    Object.assign(this.named(name).spec, structuredClone(fields));
  }

  /** The name begins with that of the organization. */
  add(kind: string, name: string, own: object): Manifest {
    const [organization] = name.split('-');
    const spec = {
      consortiumRef: { name: this.name },
      organization,
      environment: 'Development',
      ...structuredClone(own),
    };
    const metadata = { name, namespace: `${this.name}-${organization}` };
    this.all.push({ apiVersion: 'quorum-operator.io/v1alpha1', kind, metadata, spec });
    return this.named(name);
  }

  addTessera(organization: string): void {
    const keys = [{ name: 'first', secretRef: { name: 'tessera-key', generate: true } }];
    this.add('TesseraNode', `${organization}-tessera`, { keys, database: { embedded: {} } });
  }

  addValidator(name: string): void {
    const { organization } = this.add('QuorumNode', name, { role: 'Validator' }).spec;
    this.consortium.spec.validators.push({ organization, node: name });
  }

  /** Removes a resource, and its entry if it is a validator. */
  remove(name: string): void {
    this.all = this.all.filter(({ metadata }) => metadata.name !== name);
    const { spec } = this.consortium;
    spec.validators = spec.validators.filter(({ node }: { node: string }) => node !== name);
  }

  copy(): Manifests {
    return Object.assign(new Manifests(this.name), { all: structuredClone(this.all) });
  }

  get text(): string {
    return this.all.map((manifest) => JSON.stringify(manifest)).join('\n---\n');
  }

  get input(): Input {
    return { manifests: parseManifests({ name: 'network.yaml', text: this.text }) };
  }
}

export function transitionAt(block: number): object {
  return { block, blockPeriodSeconds: 3, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 60 };
}
