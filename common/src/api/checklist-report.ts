import { z } from 'zod';
import type { ObjectMeta } from '../kube/types.ts';
import { checklistNetwork } from './checklist-network.ts';
import { integer, listAtomic, listMap, text } from './common.ts';
import type { ReportDefinition } from './definition.ts';
import { customResources } from './kinds.ts';

export const VERDICTS = ['Pass', 'Fail', 'Attested', 'NotApplicable'] as const;
export type VerdictName = (typeof VERDICTS)[number];

/**
 * Kinds of object that a control applies to. Organizations and documents are entries in the Consortium, identified by
 * their names there.
 */
export const SCOPE_KINDS = [
  'Consortium',
  'Document',
  'Organization',
  'QuorumNode',
  'TesseraNode',
  'HsmSigner',
] as const;
export type ScopeKind = (typeof SCOPE_KINDS)[number];

const time = () => text(64).meta({ format: 'date-time' });
const count = () => integer(0, 1_000_000);

const scope = z.object({
  kind: z.enum(SCOPE_KINDS).describe('Kind of the checked object.'),
  namespace: text(63, 0).describe('Namespace of the object. Empty for a Consortium or a Document.'),
  name: text(253).describe('Name of the object. For an Organization or a Document, its name in the Consortium.'),
  verdict: z
    .enum(VERDICTS)
    .describe('Pass, Fail, Attested (covered by an attestation until it expires) or NotApplicable.'),
  relaxed: z
    .boolean()
    .optional()
    .describe(
      'True if the control fails only on requirements that Development does not enforce. Any other Fail is a problem in Development too.',
    ),
  unknown: z
    .boolean()
    .optional()
    .describe('True if the verdict is Fail because the control could not be checked. `causes` explains why.'),
  reason: text(1024).describe('Explanation of the verdict.'),
  since: time().optional().describe('Time since which the verdict and its reason have been unchanged, RFC 3339.'),
  evidence: text(2048, 0).describe('The observations that the verdict is based on.'),
  observedAt: time()
    .optional()
    .describe(
      'Time of the oldest observation that the verdict is based on, RFC 3339. Absent if there is no observation.',
    ),
  maxAgeSeconds: integer(0, 31_622_400).describe(
    'Age in seconds at which the observation becomes stale and the control fails. 0 means no limit.',
  ),
  remedy: text(1024).optional().describe('How to fix a failing control.'),
});

const control = z.object({
  id: text(63).describe('ID of the control, for example host.hardened.'),
  sentence: text(512).describe('The requirement of the security framework.'),
  enforcedBy: text(1024).describe('How the control is enforced.'),
  notObserved: text(1024)
    .optional()
    .describe('What the control does not observe, so that a Pass says nothing about it.'),
  since: time().optional().describe("Time since which the control's worst result has been unchanged, RFC 3339."),
  scopes: listAtomic(z.array(scope).max(4096)).describe('One result for each object that the control applies to.'),
});

/** Limit of stored causes. The metrics have all of them. */
export const MAX_CAUSES = 32;

const cause = z.object({
  object: text(400)
    .optional()
    .describe(
      'The resource that cannot be observed, as kind/namespace/name. Absent for other causes, such as a probe.',
    ),
  message: text(1024).describe('What cannot be observed, and why.'),
  controls: listAtomic(z.array(text(63)).max(256)).describe('IDs of the controls that cannot be checked as a result.'),
  initial: z
    .boolean()
    .optional()
    .describe('True while the cause delays only first checks, as for a pod that is starting. It has no event yet.'),
});

const causes = () =>
  listAtomic(z.array(cause).max(MAX_CAUSES))
    .optional()
    .describe('Why controls are unknown. Each cause is listed once, and those that hide most come first.');

const UNKNOWN = 'Controls that could not be checked for some object, and are violated for none.';
const FAULTS = 'Controls that are required and were observed to be violated.';

const report = z.object({
  generatedAt: time().describe('Time at which this report was written, RFC 3339. Ages are relative to this time.'),
  heartbeatSeconds: integer(1, 86_400).describe(
    'Maximum interval between updates, in seconds. The report is also updated when a verdict or its basis changes. An older report is stale: no operator is updating it, and its verdicts are not valid.',
  ),
  summary: z
    .object({
      pass: count().describe('Controls that pass wherever they apply.'),
      fail: count().describe('Controls with verdict Fail for at least one object: faults + unknown + relaxed.'),
      faults: count().optional().describe(FAULTS),
      unknown: count().optional().describe(UNKNOWN),
      relaxed: count().optional().describe('Failing controls that Development does not require.'),
      attested: count().describe('Controls that depend on an attestation and fail for no object.'),
      notApplicable: count().describe('Controls that apply to no object.'),
    })
    .describe('Number of controls by verdict.'),
  causes: causes(),
  network: checklistNetwork
    .optional()
    .describe('The checked network, and who has access to it. Long texts and lists are shortened.'),
  controls: listMap(z.array(control).max(256), 'id').describe('Every control of the checklist.'),
});

export type ScopeVerdict = z.output<typeof scope>;
export type ChecklistCause = z.output<typeof cause>;
export type ControlReport = z.output<typeof control>;
export type ChecklistReportContent = z.output<typeof report>;
/** The cluster-scoped checklist of the Consortium with the same name. */
export type ChecklistReport = ChecklistReportContent & { apiVersion: string; kind: string; metadata: ObjectMeta };

export const checklistReportDefinition: ReportDefinition = {
  resource: customResources.ChecklistReport,
  shortName: 'qcr',
  description:
    'A ChecklistReport is the security checklist of the Consortium with the same name. It lists each control with its verdicts, the evidence and the age of the evidence. The operator writes it, and it has no settings.',
  content: report,
  columns: [
    { name: 'Pass', type: 'integer', jsonPath: '.summary.pass', description: 'Controls that pass.' },
    { name: 'Fail', type: 'integer', jsonPath: '.summary.faults', description: FAULTS },
    { name: 'Unknown', type: 'integer', jsonPath: '.summary.unknown', description: UNKNOWN },
    {
      name: 'Not-Required',
      type: 'integer',
      jsonPath: '.summary.relaxed',
      description: 'Controls that are not met, and that Development does not require.',
    },
    { name: 'Attested', type: 'integer', jsonPath: '.summary.attested', description: 'Controls that are attested.' },
    {
      name: 'Not-Applicable',
      type: 'integer',
      jsonPath: '.summary.notApplicable',
      description: 'Controls that do not apply.',
      priority: 1,
    },
    { name: 'Written', type: 'date', jsonPath: '.generatedAt', description: 'Time of the last update.' },
  ],
};

const summary = (description: string) => count().describe(description);

/** `status.checklist`: the report's counts for one Consortium, node or signer. */
export const checklistStatus = z
  .object({
    passing: summary('Controls that pass for this resource.'),
    failing: summary('Controls with verdict Fail for this resource, including the unknown and relaxed ones.'),
    // Optional because a stored status can lack it, and other controllers write that status again before
    // the checklist is updated.
    relaxed: summary('Failing controls that Development does not require.').optional(),
    unknown: summary(UNKNOWN).optional(),
    attested: summary('Controls that are attested.'),
    notApplicable: summary('Controls that do not apply to this resource.'),
    failingIds: listAtomic(z.array(text(63)).max(256)).describe(
      'IDs of the failing controls: first the violated ones, then the unknown ones, then those that Development does not require.',
    ),
    causes: causes(),
  })
  .optional()
  .describe("Security checklist results for this resource. The Consortium's ChecklistReport has the details.");

export type ChecklistStatus = NonNullable<z.output<typeof checklistStatus>>;
