/** The fields and the reader that the programs' configuration files share. */
import { readFileSync } from 'node:fs';
import { z } from 'zod';

export const file = z.string().startsWith('/');
export const port = z.int().min(0).max(65535);
/** Without a host, Node.js listens on IPv6 and IPv4, or only on IPv4 if the kernel has no IPv6. */
export const listener = (defaultPort: number) =>
  z.strictObject({ host: z.string().min(1).optional(), port: port.default(defaultPort) }).prefault({});

export const nodeIdentity = z.strictObject({
  name: z.string().min(1),
  namespace: z.string().min(1),
  organization: z.string().min(1),
  consortium: z.string().min(1),
});

export const evidence = z
  .strictObject({
    processes: z
      .array(z.strictObject({ container: z.string().min(1), uid: z.int().min(0), command: z.string().optional() }))
      .default([]),
  })
  .prefault({});

/** Reads a JSON configuration file. The error for an invalid file names `program` and each invalid field. */
export function readConfigFile<T>(path: string, schema: z.ZodType<T>, program: string): T {
  const parsed = schema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new Error(`${path} is not a valid ${program} configuration: ${problems.join('; ')}`);
}
