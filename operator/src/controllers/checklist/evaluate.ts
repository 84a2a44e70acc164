import type { ScopeKind } from '@quorum-operator/common/api/checklist-report.ts';
import type { Reading } from '../../domain/backup/looks.ts';
import { AGE, type Control, fail, settled, type Verdict } from './control.ts';
import { CONTROLS } from './controls/index.ts';
import { documentsOf } from './documents.ts';
import type { Seen, Subject } from './observations.ts';
import { isRestarting, withoutRestarting, withoutTransient } from './transient.ts';

/** The verdict of one control for one object. */
export interface Row {
  readonly control: Control;
  readonly kind: ScopeKind;
  readonly namespace: string;
  readonly name: string;
  readonly organization: string;
  /** Creation time of the object, RFC 3339. Absent for organizations and documents. */
  readonly createdAt?: string | undefined;
  readonly verdict: Verdict;
}

/**
 * Evaluates every control for every object that it applies to. A control without such an object gets one NotApplicable
 * row.
 */
export function evaluate(found: Seen, controls: readonly Control[] = CONTROLS): Row[] {
  const seen = withoutStale(withoutTransient(found));
  const settledNodes = withoutRestarting(seen);
  const subjects: readonly Subject[] = [
    seen.consortium,
    ...documentsOf(seen.consortium),
    ...seen.organizations,
    ...seen.nodes,
    ...seen.tesseras,
    ...seen.signers,
  ];
  return controls.flatMap((control) => {
    const rows = subjects.flatMap((subject) => rowOf(control, subject, seen, settledNodes));
    if (rows.length > 0) return rows;
    const nothing = Object.keys(control.verify).join(' or ');
    const verdict: Verdict = {
      verdict: 'NotApplicable',
      reason: `there is no ${nothing} in this cluster`,
      evidence: '',
    };
    return [{ control, kind: 'Consortium', namespace: '', name: seen.consortium.name, organization: '', verdict }];
  });
}

/** @param settledNodes the observations without restarting nodes, or undefined if none is restarting */
function rowOf(control: Control, subject: Subject, seen: Seen, settledNodes: Seen | undefined): Row[] {
  const verify = control.verify[subject.kind] as Verify | undefined;
  const judged = (by: Seen) => {
    const verdict = verify && verified(verify, subject, by);
    return verdict && relaxedBy(by, settled(control, verdict, by.now));
  };
  const told = judged(seen);
  if (told === undefined) return [];
  const forRestart = () => isRestarting(subject) || (settledNodes !== undefined && !hasFailed(judged(settledNodes)));
  const { kind, namespace, name } = subject;
  const organization = kind === 'Consortium' ? '' : subject.organization;
  const createdAt =
    kind === 'Organization' || kind === 'Document' ? undefined : subject.declared.metadata.creationTimestamp;
  return [
    {
      control,
      kind,
      namespace,
      name,
      organization,
      createdAt,
      verdict: hasFailed(told) && forRestart() ? { ...told, pending: true } : told,
    },
  ];
}

/** Marks a failure that the consortium's environment does not require to be fixed. The verdict stays Fail. */
function relaxedBy({ consortium }: Seen, verdict: Verdict): Verdict {
  const lets = consortium.declared.spec.environment === 'Development' && verdict.lacks !== undefined;
  return lets ? { ...verdict, relaxed: true } : verdict;
}

/** Whether a verdict is an observed failure, and not a pending one. */
function hasFailed(verdict: Verdict | undefined): boolean {
  return verdict?.verdict === 'Fail' && !verdict.pending;
}

type Verify = (subject: Subject, seen: Seen) => Verdict | undefined;

/** Turns an exception into a Fail, so that a bug in one control does not hide the others. */
function verified(verify: Verify, subject: Subject, seen: Seen): Verdict | undefined {
  try {
    return verify(subject, seen);
  } catch (error) {
    return fail(
      'the control could not be evaluated',
      'This is a bug in the operator. Report it, and include the evidence.',
      String(error),
    );
  }
}

/** Replaces expired readings with errors before any control uses them. */
export function withoutStale(seen: Seen): Seen {
  const fresh = <T extends object>(object: T): T =>
    Object.fromEntries(
      Object.entries(object).map(([field, value]) => [
        field,
        isReading(value) ? aged(value, field === 'ingressProbe' ? AGE.ingressProbe : AGE.look, seen.now) : value,
      ]),
    ) as T;
  const nodes = seen.nodes.map(fresh);
  return {
    ...seen,
    organizations: seen.organizations.map(fresh),
    nodes,
    tesseras: seen.tesseras.map((tessera) => ({ ...fresh(tessera), pods: tessera.pods.map(fresh) })),
    signers: seen.signers.map((signer) => ({ ...fresh(signer), gateways: signer.gateways.map(fresh) })),
    cluster: fresh(seen.cluster),
  };
}

function isReading(value: unknown): value is Reading<unknown> {
  return typeof value === 'object' && value !== null && (value as { at?: unknown }).at instanceof Date;
}

function aged<T>(reading: Reading<T>, limit: number, now: Date): Reading<T> {
  if ('error' in reading || now.getTime() - reading.at.getTime() <= limit * 1000) return reading;
  return { at: reading.at, error: `the last check is older than ${limit} seconds` };
}
