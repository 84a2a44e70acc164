import { type ReportStatement, reportDigest, type SignedReport } from '@quorum-operator/common/formats/audit/report.ts';
import { z } from 'zod';
import { hsmUnavailable } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { signatureHex } from '../accounts/sign.ts';
import type { CheckpointKey } from '../audit/checkpoints.ts';
import { auditEntry } from '../audit/entry.ts';
import type { AuditLog } from '../audit/log.ts';

/** This scope permits nothing else. */
const SIGN_SCOPE = 'reports:sign';

const signBody = z.strictObject({
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .meta({ description: 'The SHA-256 digest of the report, as 64 lowercase hex digits.' }),
});

const signedResponse = z
  .strictObject({
    statement: z
      .looseObject({ format: z.literal(1), sha256: z.string(), organization: z.string(), time: z.iso.datetime() })
      .meta({ description: "The signed statement: the report's digest, the signer, the time and the requester." }),
    signature: z
      .string()
      .meta({ description: 'The signature of the statement (r, s and v), as 0x and 130 hex digits.' }),
  })
  .meta({ id: 'SignedReport' });

/** `key` is the service token's. A separate signing domain keeps statements from passing as anything else. */
export function reportRoutes(
  context: { audit: AuditLog; node: string; chainConfig: { chainId: number } },
  organization: string,
  key: CheckpointKey,
): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/reports/sign',
      signs: true,
      quorum: 'notNeeded',
      scope: SIGN_SCOPE,
      body: signBody,
      summary:
        "Signs a statement of a report's digest, the requester and the time with the service token's key. An audit entry is written first.",
      responses: { 200: { description: 'The statement and its signature.', body: signedResponse } },
      async handle({ body, caller }) {
        const signedBy = key.name();
        if (signedBy === undefined)
          throw hsmUnavailable('NOT_LOGGED_IN', true, new Error('the service token is not logged in'));
        const { issuer, subject } = caller.identity;
        const requestedBy = { issuer, subject };
        const statement: ReportStatement = {
          format: 1,
          sha256: body.sha256,
          organization,
          chainId: context.chainConfig.chainId,
          node: context.node,
          time: new Date().toISOString(),
          requestedBy,
          signedBy,
        };
        const digest = Buffer.from(reportDigest(statement).slice(2), 'hex');
        const verdict = { result: 'allowed' as const, rules: [...caller.rules] };
        const origin = { who: caller.identity, method: 'POST /v1/reports/sign', verdict };
        await context.audit.write(auditEntry(origin, signedBy, digest, { kind: 'report', sha256: body.sha256 }));
        const signed: SignedReport = { statement, signature: signatureHex(await key.sign(digest)) };
        return { status: 200, body: signed };
      },
    }),
  ];
}
