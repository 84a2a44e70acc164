import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { describe, expect, it } from 'vitest';
import { HEALTHY_REASONS } from './healthy-reasons.ts';
import { readRunbooks, reasonsByKind } from './runbooks.ts';

const folder = join(repository, 'docs', 'runbooks');
const runbooks = readRunbooks(folder);
const pages = runbooks.map(({ reason }) => reason);
const linksOf = (text: string) => [...text.matchAll(/\]\(([^)#]+)(#[^)]*)?\)/g)].map(([, target]) => target!);
const reasons = [...new Set(Object.values(reasonsByKind).flat())].sort();

it('every reason has either a runbook page or a healthy row in the index', () => {
  expect([...pages, ...Object.keys(HEALTHY_REASONS)].sort()).toEqual(reasons);
});

it('the scan finds pages that contain links', () => {
  expect(runbooks.flatMap(({ text }) => linksOf(text))).not.toEqual([]);
});

describe.each(runbooks.map((runbook) => [runbook.reason, runbook] as const))('%s', (reason, { seenOn, text }) => {
  it('has its reason as the title and lists the kinds that report it', () => {
    expect(text.startsWith(`# ${reason}\n`)).toBe(true);
    const kinds = Object.keys(reasonsByKind).filter((kind) => reasonsByKind[kind]!.includes(reason));
    expect(Object.keys(reasonsByKind).filter((kind) => seenOn.includes(kind))).toEqual(kinds);
  });

  it('begins with a description, and has the section "What to do"', () => {
    expect(text).toMatch(/^Seen on: .+\n\n[^#\n]/m);
    expect(text).toContain('## What to do');
  });

  it('has no broken links', () => {
    for (const link of linksOf(text).filter((target) => !target.includes(':')))
      expect(existsSync(join(folder, link)), link).toBe(true);
  });
});

it('every runbook that an operator message links to exists', () => {
  const sources = readdirSync(join(repository, 'operator', 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
    .map((file) => readFileSync(join(repository, 'operator', 'src', file), 'utf8'));
  const named = sources.flatMap((source) => [...source.matchAll(/docs\/runbooks\/([A-Z]\w+)\.md/g)].map(([, n]) => n!));
  expect(named.length).toBeGreaterThan(2);
  for (const name of named.filter((one) => one !== 'README')) expect(pages).toContain(name);
});
