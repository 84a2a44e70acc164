import { randomBytes } from 'node:crypto';
import {
  type Call,
  collectionPath,
  type Manifest,
  objectPath,
  type Reply,
} from '@quorum-operator/common/test/api-server/api-client.ts';
import type { AuditEntry } from '@quorum-operator/common/test/api-server/audit.ts';
import { timestamp } from '../../src/base/timestamp.ts';
import { createdToken } from '../hsm-signer/fixtures.ts';
import type { ControlPlane } from './control-plane.ts';

export const API_VERSION = 'quorum-operator.io/v1alpha1';

/** The kinds in a namespace, in the order of a restore. */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  v1: ['Secret', 'ConfigMap', 'PersistentVolumeClaim', 'ServiceAccount', 'Service', 'LimitRange', 'ResourceQuota'],
  'rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding'],
  'networking.k8s.io/v1': ['NetworkPolicy'],
  'policy/v1': ['PodDisruptionBudget'],
  'apps/v1': ['StatefulSet', 'Deployment'],
  'batch/v1': ['Job'],
  [API_VERSION]: ['HsmSigner', 'TesseraNode', 'QuorumNode', 'QuorumBackup'],
};

/** The objects of a network by `<kind>/<name>`. */
export type Snapshot = ReadonlyMap<string, Manifest>;

export function idOf({ kind, metadata }: Manifest): string {
  return `${kind}/${metadata.name}`;
}

export function isResource({ apiVersion }: Manifest): boolean {
  return apiVersion === API_VERSION;
}

/** A user's access to one Consortium with one organization. */
export class Network {
  readonly plane: ControlPlane;
  readonly name: string;
  readonly namespace: string;
  readonly #call: Call;

  /** @param isExempt acts as a user whom the admission policies exempt, as if they were disabled */
  constructor(plane: ControlPlane, name: string, isExempt: boolean) {
    this.plane = plane;
    this.name = name;
    this.namespace = `${name}-alpha`;
    const as = { user: 'system:kube-controller-manager', groups: ['system:masters'] };
    this.#call = { query: { fieldManager: 'kubectl' }, ...(isExempt && { as }) };
  }

  create(object: Manifest): Promise<Reply> {
    return this.plane.api.create(object, this.#call);
  }

  replace(body: Manifest): Promise<Reply> {
    return this.plane.api.request('PUT', objectPath(body), { ...this.#call, body });
  }

  patch(object: Manifest, body: object, subresource = ''): Promise<Reply> {
    const contentType = 'application/merge-patch+json';
    return this.plane.api.request('PATCH', objectPath(object) + subresource, { ...this.#call, body, contentType });
  }

  delete(object: Manifest, propagationPolicy = 'Background'): Promise<Reply> {
    return this.plane.api.request('DELETE', objectPath(object), { ...this.#call, body: { propagationPolicy } });
  }

  async get(object: Manifest): Promise<Manifest | undefined> {
    const { status, text } = await this.plane.api.request('GET', objectPath(object));
    if (status !== 200 && status !== 404) throw new Error(text);
    return status === 200 ? JSON.parse(text) : undefined;
  }

  async snapshot(): Promise<Snapshot> {
    const objects = await Promise.all([
      this.get({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.namespace } }),
      ...Object.entries(KINDS).flatMap(([version, kinds]) => kinds.map((kind) => this.#list(version, kind))),
      this.get({ apiVersion: API_VERSION, kind: 'Consortium', metadata: { name: this.name } }),
    ]);
    return new Map(objects.flatMap((found) => found ?? []).map((object) => [idOf(object), object]));
  }

  /** Write requests for this network's objects, except events. */
  writes(): AuditEntry[] {
    const isOurs = ({ namespace, name }: AuditEntry): boolean => namespace === this.namespace || name === this.name;
    return this.plane.writes().filter((entry) => entry.resource !== 'events' && isOurs(entry));
  }

  /** Stand-in for the token Jobs: stores a random token in an empty Secret, and completes the Job. */
  async runTokenJobs(): Promise<void> {
    for (const job of await this.#list('batch/v1', 'Job')) {
      const { name, labels = {} } = job.metadata;
      if (labels['quorum-operator.io/component'] !== 'signer-token' || job.status.succeeded) continue;
      const secret = await this.get({ apiVersion: 'v1', kind: 'Secret', metadata: job.metadata });
      if (secret && !secret.data) await this.patch(secret, { stringData: randomToken(name.replace(/-token$/, '')) });
      const time = timestamp(new Date());
      const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({
        type,
        status: 'True',
        lastTransitionTime: time,
      }));
      await this.patch(job, { status: { startTime: time, completionTime: time, succeeded: 1, conditions } }, '/status');
    }
  }

  async #list(apiVersion: string, kind: string): Promise<Manifest[]> {
    const path = collectionPath({ apiVersion, kind, metadata: { namespace: this.namespace } });
    const { items } = JSON.parse((await this.plane.api.request('GET', path)).text);
    return items.map((item: Manifest) => ({ apiVersion, kind, ...item }));
  }
}

export function randomToken(label: string): Record<string, string> {
  const { file } = createdToken;
  const hex = (bytes: number): string => randomBytes(bytes).toString('hex');
  const keys = file.keys.map((key) => ({ ...key, address: `0x${hex(20)}` }));
  const token = { ...file, label, serial: hex(8), keys, service: { ...file.service, label: `${label}-service` } };
  return { 'token.json': JSON.stringify(token), 'token.tar.gz': hex(8) };
}
