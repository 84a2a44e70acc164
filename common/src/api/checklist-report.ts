import { z } from 'zod';
import type { ObjectMeta } from '../kube/types.ts';
import { integer, listAtomic, listMap, text } from './common.ts';
import type { ReportDefinition } from './definition.ts';
import { CHECKLISTREPORTS } from './resources.ts';

/** What a control may come out as. */
export const VERDICTS = ['Pass', 'Fail', 'Attested', 'NotApplicable'] as const;
export type VerdictName = (typeof VERDICTS)[number];

/** Kinds of what a control is about. Organizations and documents are parts of the Consortium, by the names that they have there. */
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
  kind: z.enum(SCOPE_KINDS).describe('Kind of what it is about.'),
  namespace: text(63, 0).describe('Its namespace; empty for a Consortium, and for a Document.'),
  name: text(253).describe('Its name; for an Organization and a Document that in the Consortium.'),
  verdict: z.enum(VERDICTS).describe('Pass, Fail, Attested (somebody says so, until a day) or NotApplicable.'),
  relaxed: z
    .boolean()
    .optional()
    .describe(
      'True for a Fail for want of what environment Development lets go, and Production does not. Any other Fail is a fault in Development, too.',
    ),
  reason: text(1024).describe('Why, in a sentence.'),
  since: time().optional().describe('Since when the operator says so, for that reason, RFC 3339.'),
  evidence: text(2048, 0).describe('What was observed, for people who want to see for themselves.'),
  observedAt: time()
    .optional()
    .describe('When the oldest observation that the verdict rests on was made, RFC 3339; absent where there is none.'),
  maxAgeSeconds: integer(0, 31_622_400).describe(
    'Age in seconds from which the observation counts no more and the control fails; 0 where time does not matter.',
  ),
  remedy: text(1024).optional().describe('What to do, for Fail.'),
});

const control = z.object({
  id: text(63).describe('Id of the control, for example host.hardened.'),
  sentence: text(512).describe('What the security framework asks.'),
  enforcedBy: text(1024).describe('What keeps it from being violated.'),
  scopes: listAtomic(z.array(scope).max(4096)).describe('One row an object that the control is about.'),
});

const report = z.object({
  generatedAt: time().describe('When this report was written, RFC 3339. Ages are to be counted from here.'),
  heartbeatSeconds: integer(1, 86_400).describe(
    'The report is written when a verdict or its grounds change, and at least this often in seconds. If it is older, no operator keeps it and nothing in it holds.',
  ),
  summary: z
    .object({
      pass: count().describe('Controls that pass wherever they apply.'),
      fail: count().describe('Controls that fail somewhere.'),
      relaxed: count()
        .optional()
        .describe('Of those, how many fail only for want of what environment Development lets go.'),
      attested: count().describe('Controls that rest on attestations, and fail nowhere.'),
      notApplicable: count().describe('Controls that apply nowhere here.'),
    })
    .describe('The controls, counted.'),
  controls: listMap(z.array(control).max(256), 'id').describe('Every control of the checklist.'),
});

/** One row of a report: a control, seen at one object. */
export type ScopeVerdict = z.output<typeof scope>;
/** One control of a report with its rows. */
export type ControlReport = z.output<typeof control>;
/** The fields of a ChecklistReport, without those that every Kubernetes object has. */
export type ChecklistReportContent = z.output<typeof report>;
/** The checklist of one Consortium, by its name; cluster-scoped. */
export type ChecklistReport = ChecklistReportContent & { apiVersion: string; kind: string; metadata: ObjectMeta };

export const checklistReportDefinition: ReportDefinition = {
  resource: CHECKLISTREPORTS,
  shortName: 'qcr',
  description:
    'A ChecklistReport is the security checklist of the Consortium of the same name: each control, where it holds, the evidence, and how old that is. Written by the operator; nothing is to be configured here.',
  content: report,
  columns: [
    { name: 'Pass', type: 'integer', jsonPath: '.summary.pass', description: 'Controls that pass.' },
    { name: 'Fail', type: 'integer', jsonPath: '.summary.fail', description: 'Controls that fail somewhere.' },
    {
      name: 'Relaxed',
      type: 'integer',
      jsonPath: '.summary.relaxed',
      description: 'Of those that fail, controls that fail only for want of what environment Development lets go.',
    },
    { name: 'Attested', type: 'integer', jsonPath: '.summary.attested', description: 'Controls that are attested.' },
    {
      name: 'Not-Applicable',
      type: 'integer',
      jsonPath: '.summary.notApplicable',
      description: 'Controls that do not apply.',
      priority: 1,
    },
    { name: 'Written', type: 'date', jsonPath: '.generatedAt', description: 'When it was written.' },
  ],
};

const summary = (what: string) => count().describe(what);

/** `status.checklist` of the four kinds: what the report says of this object. */
export const checklistStatus = z
  .object({
    passing: summary('Controls that pass here.'),
    failing: summary('Controls that fail here.'),
    // A status that an older operator wrote lacks it, and is written again by others before the checklist is.
    relaxed: summary('Of those, how many fail only for want of what environment Development lets go.').optional(),
    attested: summary('Controls that are attested.'),
    notApplicable: summary('Controls that do not apply here.'),
    failingIds: listAtomic(z.array(text(63)).max(256)).describe(
      'Ids of the controls that fail here; those that environment Development lets go come last.',
    ),
  })
  .optional()
  .describe('The security checklist, as far as it is about this object; see the ChecklistReport of the Consortium.');

export type ChecklistStatus = NonNullable<z.output<typeof checklistStatus>>;
