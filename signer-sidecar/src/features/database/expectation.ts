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
  /** Absent until the ConfigMap is mounted. `modifiedAt` is in milliseconds. */
  readonly file?: (ExpectedDatabase & { readonly modifiedAt: number }) | undefined;
}

export class Expectation {
  readonly #policiesFile: string;
  /** Kept if the file disappears, as the policies are. */
  #file: Expected['file'];
  #adopted: string | undefined;
  /** The file's `fileVersion` when it was last parsed. Gateways ask several times a second. */
  #version: string | undefined;

  constructor(policiesFile: string) {
    this.#policiesFile = policiesFile;
  }

  /** @throws Error if database.json is invalid, or the mounted ConfigMap has never had it */
  read(): Expected {
    const mount = this.#readIfChanged();
    if (mount !== undefined) {
      const isReset = mount.create && this.#file?.create === false;
      if (mount.id !== undefined || isReset) this.#adopted = undefined;
      this.#file = mount;
    } else if (this.#file === undefined && existsSync(this.#policiesFile)) throw unusable('missing');
    const file = this.#file;
    return { id: file?.id ?? this.#adopted, create: file?.create ?? false, file };
  }

  #readIfChanged(): Expected['file'] {
    const version = fileVersion(join(dirname(this.#policiesFile), DATABASE_FILE));
    if (version === this.#version) return this.#file;
    const mount = readMount(this.#policiesFile);
    this.#version = mount !== undefined && version !== ABSENT ? version : undefined;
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

const unusable = (problem: string): Error =>
  new Error(`${DATABASE_FILE} in ConfigMap <signer>-policies is ${problem}. Check that the operator is running`);

function readMount(policiesFile: string): Expected['file'] {
  if (!existsSync(policiesFile)) return undefined;
  const path = join(dirname(realpathSync.native(policiesFile)), DATABASE_FILE);
  if (!existsSync(path)) return undefined;
  const modifiedAt = statSync(path).mtimeMs;
  const parsed = expectedDatabaseSchema.safeParse(parseJson(readFileSync(path, 'utf8')));
  if (parsed.success) return { ...parsed.data, modifiedAt };
  throw unusable('invalid');
}
