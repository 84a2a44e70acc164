import { z } from 'zod';

/** Name of the file beside the archive that says what it is. Nothing in it is secret. */
export const MANIFEST_FILE = 'manifest.json';
/** Written beside them once a restore was tried and went well. */
export const VERIFIED_FILE = 'verified.json';

export const manifestSchema = z.object({
  format: z.literal(1),
  name: z.string(),
  /** `namespace/name` of the QuorumBackup. */
  backup: z.string(),
  consortium: z.string(),
  organization: z.string(),
  /** SHA-256 of the genesis.json of its network, hex. */
  network: z.string().optional(),
  /** RFC 3339. */
  time: z.string(),
  archive: z.object({ file: z.string(), size: z.int(), sha256: z.string().regex(/^[0-9a-f]{64}$/) }),
  /** The public keys whose identities open it, without that of the restore test, which is gone. */
  recipients: z.array(z.string()),
  contents: z.array(z.string()),
  /** A restore of it is tried: without the file that says it went well, it failed or was cut off. */
  restoreTest: z.boolean().optional(),
  /** VolumeSnapshot with the chain data; in the cluster, not at the destination. */
  snapshot: z
    .object({
      name: z.string(),
      node: z.string(),
      /** Why nobody has opened it: then the backup as a whole is not verified, whatever its archive is. */
      unopened: z.string().optional(),
    })
    .optional(),
  /** Archive with the chain data of a node that was stopped for it, and a block that the node had. */
  chain: z
    .object({
      file: z.string(),
      size: z.int(),
      sha256: z.string().regex(/^[0-9a-f]{64}$/),
      node: z.string(),
      block: z.int(),
    })
    .optional(),
});
export type Manifest = z.output<typeof manifestSchema>;

/** What is at a destination of one QuorumBackup. */
export interface Stored {
  readonly name: string;
  readonly time: string;
  /** A restore of its archive went well. */
  readonly restored: boolean;
  /** That, and all else that it holds was tried, too. */
  readonly verified: boolean;
  /** As in the manifest. */
  readonly restoreTest?: boolean | undefined;
  /** Name of its VolumeSnapshot. */
  readonly snapshot?: string | undefined;
  /** As in the manifest. */
  readonly network?: string | undefined;
}

/** Clocks may differ by this much before a backup counts as misdated. */
const CLOCK_TOLERANCE_MS = 600_000;

/** Sorts by time. Backups dated after `now` were made under a fast clock at an unknown time, so they come last. */
export function newestFirst(stored: readonly Stored[], now: Date): Stored[] {
  const misdated = ({ time }: Stored) => Number(Date.parse(time) > now.getTime() + CLOCK_TOLERANCE_MS);
  return stored.toSorted((a, b) => misdated(a) - misdated(b) || Date.parse(b.time) - Date.parse(a.time));
}
