import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { stringify } from 'yaml';

export class Repository {
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(directory: string): Promise<Repository> {
    await mkdir(directory);
    const repository = new Repository(directory);
    await repository.git('init', '--initial-branch=main');
    return repository;
  }

  async git(...args: string[]): Promise<string> {
    const env = { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: '1' };
    const author = ['-c', 'user.name=Scenario', '-c', 'user.email=scenario@git.example'];
    return (await run('git', [...author, ...args], { cwd: this.directory, env })).stdout.trim();
  }

  async write(path: string, documents: readonly object[]): Promise<void> {
    const file = join(this.directory, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, documents.map((document) => stringify(document, { compat: 'yaml-1.1' })).join('---\n'));
  }

  /** Returns the hash of the commit. */
  async commit(message: string): Promise<string> {
    await this.git('add', '--all');
    await this.git('commit', '--allow-empty', '--message', message);
    return this.git('rev-parse', 'HEAD');
  }
}
