/** Follows database.json, in which the operator names the signer's database. */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import {
  DATABASE_FILE,
  type ExpectedDatabase,
  expectedDatabaseSchema,
} from '@quorum-operator/common/contracts/signer-database.ts';

import { ABSENT, fileVersion } from '../../adapters/hsm/file-version.ts';

export interface Expected {
  /** The id in the file, or else that of the database that this gateway has adopted. */
  readonly id: string | undefined;
  readonly create: boolean;
  /** Absent if there is no database.json. `modifiedAt` is in milliseconds. */
  readonly file?: (ExpectedDatabase & { readonly modifiedAt: number }) | undefined;
}

export class Expectation {
  readonly #policiesFile: string | undefined;
  /** Kept if the file disappears, as the policies are. */
  #file: Expected['file'];
  #adopted: string | undefined;
  /** The file's `fileVersion` when it was last parsed. Gateways ask several times a second. */
  #version: string | undefined;

  constructor(policiesFile: string | undefined) {
    this.#policiesFile = policiesFile;
  }

  /** @throws Error if database.json is invalid */
  read(): Expected {
    const mount = this.#policiesFile === undefined ? 'withoutFile' : this.#readIfChanged(this.#policiesFile);
    if (typeof mount === 'object') {
      const isReset = mount.create && this.#file?.create === false;
      if (mount.id !== undefined || isReset) this.#adopted = undefined;
      this.#file = mount;
    }
    const file = this.#file;
    return { id: file?.id ?? this.#adopted, create: file?.create ?? mount === 'withoutFile', file };
  }

  #readIfChanged(policiesFile: string): ReturnType<typeof readMount> {
    const version = fileVersion(join(dirname(policiesFile), DATABASE_FILE));
    if (version === this.#version) return this.#file!;
    const mount = readMount(policiesFile);
    this.#version = typeof mount === 'object' && version !== ABSENT ? version : undefined;
    return mount;
  }

  /** Returns the last valid file. */
  lastValid(): Expected['file'] {
    try {
      return this.read().file;
    } catch {
      return this.#file;
    }
  }

  /** Expects this database for as long as the file names none. */
  adopt(id: string): void {
    if (this.#file?.id === undefined) this.#adopted = id;
  }
}

/** `withoutFile` is a gateway that no operator manages, as in tests and benchmarks. It initializes an empty database. */
function readMount(policiesFile: string): NonNullable<Expected['file']> | 'withoutFile' | 'missing' {
  if (!existsSync(policiesFile)) return 'missing';
  const policies = realpathSync.native(policiesFile);
  const path = join(dirname(policies), DATABASE_FILE);
  // Policies last: if the kubelet deletes this version meanwhile, database.json must not seem absent.
  if (!existsSync(path)) return existsSync(policies) ? 'withoutFile' : 'missing';
  const modifiedAt = statSync(path).mtimeMs;
  const parsed = expectedDatabaseSchema.safeParse(parseJson(readFileSync(path, 'utf8')));
  if (parsed.success) return { ...parsed.data, modifiedAt };
  throw new Error(`${DATABASE_FILE} in ConfigMap <signer>-policies is invalid. Check that the operator is running`);
}
