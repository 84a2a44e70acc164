/** Data exchanged by `kubectl quorum signer check`, the operator and the check Job. See docs/hsm-modules.md. */
import { createHmac } from 'node:crypto';
import { z } from 'zod';
import { GROUP } from '../base/names.ts';

/** If "true" on an HsmSigner, the operator defers key generation so that the module can be checked first. */
export const HOLD_KEYS_ANNOTATION = `${GROUP}/hold-keys`;

/** Custom resource names have no dots, so the dotted names cannot collide with another resource's children. */
export const checkNames = {
  /** ConfigMap that the user writes; `data.request` identifies the run. */
  request: (signer: string): string => `${signer}.check-request`,
  /** ConfigMap that the operator writes, with `data.request` and `data.report`. */
  report: (signer: string): string => `${signer}.check`,
  /**
   * Secret with the fingerprints of refused PINs. The admission policy keeps client pods from mounting Secrets whose
   * names end in -pin.
   */
  memory: (signer: string): string => `${signer}.check-pin`,
  job: (signer: string): string => `${signer}-check`,
} as const;

export const CHECK_STEPS = [
  'pod',
  'load',
  'libraries',
  'token',
  'login',
  'mechanisms',
  'attributes',
  'separation',
  'latency',
] as const;
export type CheckStep = (typeof CHECK_STEPS)[number];

export const TOKEN_ROLES = ['account', 'service'] as const;
export type TokenRole = (typeof TOKEN_ROLES)[number];

const finding = z.object({
  step: z.enum(CHECK_STEPS),
  token: z.enum(TOKEN_ROLES).optional(),
  result: z.enum(['pass', 'warn', 'fail', 'skip']),
  message: z.string(),
  advice: z.string().optional(),
});
export type CheckFinding = z.infer<typeof finding>;

/** `unknown`: the token may have counted a wrong attempt. */
const pinOutcome = z.enum(['untried', 'unknown', 'accepted', 'refused']);
export type PinOutcome = z.infer<typeof pinOutcome>;

/** The Job's termination message. It is rewritten after each step, so that a killed Job leaves one too. */
export const checkProgressSchema = z.object({
  complete: z.boolean(),
  pins: z.object({ account: pinOutcome, service: pinOutcome }),
  findings: z.array(finding),
});
export type CheckProgress = z.infer<typeof checkProgressSchema>;

export interface CheckReport {
  readonly signer: string;
  readonly namespace: string;
  readonly finishedAt: string;
  readonly passed: boolean;
  readonly findings: readonly CheckFinding[];
}

const checkedToken = z.object({
  label: z.string(),
  serial: z.string().optional(),
  /** Keys that the signer already has on this token. `id` is CKA_ID, hex. */
  keys: z.array(z.object({ name: z.string(), id: z.string(), address: z.string() })),
  pin: z.discriminatedUnion('kind', [
    /** Allows one login attempt, and only if the file still holds the PIN that the operator recorded. */
    z.object({ kind: z.literal('granted'), file: z.string(), fingerprint: z.string() }),
    z.object({ kind: z.literal('withheld'), finding }),
  ]),
});
export type CheckedToken = z.infer<typeof checkedToken>;

export const checkConfigSchema = z.object({
  modulePath: z.string(),
  environment: z.record(z.string(), z.string()),
  /** Whether the module needs a daemon, which may still be starting. */
  daemon: z.boolean(),
  softhsm: z.object({ archiveFile: z.string(), directory: z.string() }).optional(),
  /** Whether keys are generated with CKA_EXTRACTABLE. */
  exportable: z.boolean(),
  sessions: z.int(),
  signTimeoutMs: z.int(),
  /** HMAC key for the PIN fingerprints. */
  salt: z.string(),
  account: checkedToken,
  service: checkedToken,
});
export type CheckConfig = z.infer<typeof checkConfigSchema>;

/** Hex fingerprint of a token's PIN. PINs are short, so the result and the salt must be kept in a Secret. */
export function checkFingerprint(salt: string, tokenLabel: string, pin: string): string {
  return createHmac('sha256', salt).update(`${tokenLabel}\n${pin}`).digest('hex');
}
