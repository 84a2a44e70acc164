import { z } from 'zod';

/** File that describes the archive next to it. It contains no secrets. */
export const MANIFEST_FILE = 'manifest.json';
/** File written next to the archive after a successful restore test. */
export const VERIFIED_FILE = 'verified.json';

export const manifestSchema = z.object({
  format: z.literal(1),
  name: z.string(),
  /** `namespace/name` of the QuorumBackup. */
  backup: z.string(),
  consortium: z.string(),
  organization: z.string(),
  /** SHA-256 of the network's genesis.json, hex. */
  network: z.string().optional(),
  /** RFC 3339. */
  time: z.string(),
  archive: z.object({ file: z.string(), size: z.int(), sha256: z.string().regex(/^[0-9a-f]{64}$/) }),
  /** The age recipients, excluding the restore test's, whose identity is discarded. */
  recipients: z.array(z.string()),
  contents: z.array(z.string()),
  /** Whether a restore test was scheduled. If so, a missing verified.json means that it failed or was interrupted. */
  restoreTest: z.boolean().optional(),
  /** VolumeSnapshot with the chain data. It is in the cluster, not at the destination. */
  snapshot: z
    .object({
      name: z.string(),
      node: z.string(),
      /** Reason why the snapshot was not tested. If set, the backup is not verified even if its archive is. */
      unopened: z.string().optional(),
    })
    .optional(),
  /** Cold copy of a stopped node's chain data, and a block that the node had. */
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

export interface Stored {
  readonly name: string;
  readonly time: string;
  /** Whether the archive passed a restore test. */
  readonly restored: boolean;
  /** Whether the archive passed, and all other contents were tested too. */
  readonly verified: boolean;
  readonly restoreTest?: boolean | undefined;
  readonly snapshot?: string | undefined;
  /** SHA-256 of the network's genesis.json, hex. */
  readonly network?: string | undefined;
}

/** Clocks may differ by this much before a backup counts as misdated. */
const CLOCK_TOLERANCE_MS = 600_000;

/** Sorts by time. Backups dated after `now` were taken with a fast clock at an unknown time, so they come last. */
export function newestFirst(stored: readonly Stored[], now: Date): Stored[] {
  const misdated = ({ time }: Stored) => Number(Date.parse(time) > now.getTime() + CLOCK_TOLERANCE_MS);
  return stored.toSorted((a, b) => misdated(a) - misdated(b) || Date.parse(b.time) - Date.parse(a.time));
}
