import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { membershipFinding } from '@quorum-operator/common/api/membership.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import {
  issuersVersion,
  REMOVED_USERS_FILE,
  type RemovedUsers,
} from '@quorum-operator/common/contracts/issuers-file.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Logger } from 'pino';
import { Counter } from 'prom-client';
import type { ControllerDeps } from '../../domain/deps.ts';
import { type DeclaredIssuer, type IssuerSpec, isFetched, readSuppliedKeys } from '../../domain/gateway/issuers.ts';
import { ISSUERS_KEY, issuersSecret, type StoredIssuers, storedIssuers } from '../../domain/gateway/issuers-secret.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { type ChildIdentity, childLabels } from '../../domain/workload/children/labels.ts';
import { otherHolder } from '../../domain/workload/children/require-name.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { fetchEvents, nextIssuers } from './decide.ts';
import { fetchKeys } from './fetch.ts';
import { queryGateways, refreshMount } from './gateways.ts';
import { KeySources, type Keys, type KeysResult, READ_EVERY_MS } from './key-sources.ts';

/** Requeue delays in seconds. Fetched issuers use `soon`: a gateway may hold a request until the operator polls. */
const REQUEUE_SECONDS = { soon: 2, later: 10 } as const;

export interface GatewayOwner extends Pick<ChildIdentity, 'program' | 'component'> {
  readonly resource: QuorumNode | HsmSigner;
  readonly issuers: readonly DeclaredIssuer[];
  /** Returns the disabled users to store, given those that the gateways report and those that are stored. */
  removedUsers(reports: readonly RemovedUsers[], stored: StoredIssuers['removedUsers']): StoredIssuers['removedUsers'];
}

/** Keeps the issuers Secret of a resource current, and its gateways current with the Secret. */
export class IssuersReconciler {
  readonly #deps: ControllerDeps;
  readonly #sources = new KeySources();
  readonly #fetches: Counter<'namespace' | 'issuer' | 'result'>;

  constructor(deps: ControllerDeps) {
    this.#deps = deps;
    this.#fetches = new Counter({
      name: 'quorum_issuer_key_fetches_total',
      help: "Fetches of a token issuer's keys, by result: success or failure.",
      labelNames: ['namespace', 'issuer', 'result'],
      registers: [deps.client.metrics.registry],
    });
  }

  async reconcile(
    { resource, issuers, removedUsers, program, component }: GatewayOwner,
    log: Logger,
  ): Promise<Outcome> {
    const { informers, applier, events } = this.#deps;
    const { consortiumRef, organization } = resource.spec;
    const { name, namespace = '' } = resource.metadata;
    const isMember = !membershipFinding(resource, informers.consortiums.get({ name: consortiumRef.name }));
    if (!isMember || !(await followNamespace(this.#deps, namespace)) || otherHolder(this.#deps, resource))
      return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.soon };

    const gateways = await queryGateways(this.#deps, resource, component);
    const wanted = new Set(gateways.flatMap(({ status }) => status?.wanted ?? []));
    const read = await Promise.all(
      issuers.map(async (declared) => ({
        ...declared,
        result: await this.#keys(namespace, declared.spec, wanted.has(declared.spec.issuer)),
      })),
    );
    const live = informers.secrets.get({ namespace, name: objectNames.issuers(name) });
    const stored = storedIssuers(live);
    const reports = gateways.flatMap(({ status }) => status?.removedUsers ?? []);
    const next = { ...nextIssuers(read, stored), removedUsers: removedUsers(reports, stored.removedUsers) };
    const child = { program, component, instance: name, consortium: consortiumRef.name, organization };
    const secret = issuersSecret(resource, childLabels(child), next);
    const { changed } = await applier.apply(SECRETS, secret, live ?? null);
    if (changed) for (const note of fetchEvents(stored, next)) events.event(resource, note);

    const version = issuersVersion(secretText(secret, ISSUERS_KEY)!);
    const usersVersion = issuersVersion(secretText(secret, REMOVED_USERS_FILE) ?? '');
    const outdated = gateways.filter(
      ({ status }) =>
        status && (status.version !== version || (status.removedUsersVersion ?? usersVersion) !== usersVersion),
    );
    await Promise.all(outdated.map(({ pod }) => refreshMount(this.#deps, pod, `${version}${usersVersion}`, log)));
    // A signer's pods are polled for their disabled users.
    if (
      outdated.length > 0 ||
      component === 'signer' ||
      read.some(({ spec, result }) => isFetched(spec) || result?.kind !== 'ok')
    ) {
      return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.soon };
    }
    // Users' ConfigMaps are not watched.
    const polls = issuers.some(({ spec }) => spec.jwksConfigMapRef) || gateways.some(({ status }) => !status);
    return polls ? { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.later } : { kind: 'done' };
  }

  /** @param wanted whether a gateway has seen a token with an unknown key of this issuer */
  #keys(namespace: string, spec: IssuerSpec, wanted: boolean): Promise<KeysResult | undefined> {
    const { issuer, jwks, jwksConfigMapRef, jwksUri, kubernetes, caConfigMapRef } = spec;
    const id = JSON.stringify([namespace, issuer, jwks, jwksConfigMapRef, jwksUri, kubernetes, caConfigMapRef]);
    if (!isFetched(spec)) return this.#sources.get(id, READ_EVERY_MS.supplied, () => this.#supplied(namespace, spec));
    return this.#sources.get(id, READ_EVERY_MS[wanted ? 'wanted' : 'fetched'], () => this.#fetch(namespace, spec));
  }

  /** Reads user-supplied keys. The resource's own controller reports any problem with them. */
  async #supplied(namespace: string, spec: IssuerSpec): Promise<Keys> {
    const reading = await readSuppliedKeys(this.#deps.client, namespace, spec);
    if (reading.kind !== 'ok') throw new Error(`the JWK Set is ${reading.kind}`);
    return { jwks: reading.jwks };
  }

  async #fetch(namespace: string, spec: IssuerSpec): Promise<Keys> {
    const count = (result: string) => this.#fetches.inc({ namespace, issuer: spec.issuer, result });
    try {
      const keys = await fetchKeys(this.#deps.client, namespace, spec, this.#deps.config.issuerHosts);
      count('success');
      return keys;
    } catch (error) {
      count('failure');
      throw error;
    }
  }
}
