import { readFileSync } from 'node:fs';
import type { z } from 'zod';

/** Reads a JSON configuration file. The error for an invalid file names `program` and each invalid field. */
export function readConfigFile<T>(path: string, schema: z.ZodType<T>, program: string): T {
  const parsed = schema.safeParse(JSON.parse(readFileSync(path, 'utf8')));
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new Error(`${path} is not a valid ${program} configuration: ${problems.join('; ')}`);
}
