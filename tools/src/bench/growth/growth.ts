/** Compares the cost of every request in an organization of usual size, and in one with ten times of everything. */
import { writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { runLoadDatabase } from '@quorum-operator/signer-sidecar/programs/load-database.ts';
import type { Bench } from '../bench.ts';
import type { Figure } from '../figures.ts';
import { missing, TestBed } from '../gateway/test-bed.ts';
import { preciseCpuMs } from '../processes.ts';
import { scaled } from '../scale.ts';
import { median } from '../statistics.ts';
import { ALL_ROWS, CASES, type Case, LAST, payFile, UNMINED_CASES, UNTIMED, WHOLE_HISTORY } from './cases.ts';
import { grow, halt, PAYMENTS_PER_COPY, untilSigned } from './history.ts';
import { type DatabaseKind, newDatabase, Organization } from './organization.ts';
import { parseStep, type Step } from './step.ts';

const FACTOR = 10;
const COPIES: Record<DatabaseKind, number> = { postgres: scaled(200), embedded: scaled(70) };
/** A case near or above a goal runs again, because background work or other load may have fallen on each run. The first run is not counted. */
const RUNS = { least: 3, most: 9 };
/** The time per step after which it no longer does. */
const STEP_MS = 5_000;
/** Begins the name of a case that runs on a halted chain, behind unmined transactions. */
const UNMINED = 'unmined: ';
const BACKUP = 'backup: dump and load';
/** `BENCH_CASES=ledger` selects the cases with a step that matches this regular expression. */
const SELECTED = new RegExp(process.env.BENCH_CASES ?? '');

const GOALS = { same_answer_ratio: 2, larger_answer_ratio: 12, stall_ms: 250 };
const FIGURES = Object.keys(GOALS) as (keyof typeof GOALS)[];

type Sample = Record<'cpuMs' | 'stallMs' | 'blocks' | 'length', number>;
type Pair<Side> = readonly [usual: Side, large: Side];
/** A request's values for the figures that it counts towards. */
type Result = Partial<Record<keyof typeof GOALS, number>> & { readonly text: string };

export const growthBenches: readonly Bench[] = (['postgres', 'embedded'] as const).map((kind) => ({
  figures: FIGURES.map((name) => `growth.${kind}.${name}`),
  missing,
  run: (log) => compare(kind, (line) => log(`growth, ${kind}: ${line}`)),
}));

const isTimed = (step: Step): boolean => parseStep(step).note !== UNTIMED;

function nameOf(step: Step, prefix: string): string {
  const { user, method, path, note } = parseStep(step);
  return `${prefix}${user} ${method} ${path}${note ? ` (${note})` : ''}`;
}

const selected = (cases: readonly Case[], prefix: string): Case[] =>
  cases.filter((steps) => steps.some((step) => SELECTED.test(nameOf(step, prefix))));

async function compare(kind: DatabaseKind, log: (line: string) => void): Promise<Figure[]> {
  await using testBed = new TestBed();
  log(`storing ${[1, FACTOR].map((factor) => factor * COPIES[kind] * PAYMENTS_PER_COPY).join(' and ')} payments`);
  const sides = [await Organization.start(testBed, kind), await Organization.start(testBed, kind)] as const;
  await Promise.all([grow(sides[0], 1, COPIES[kind]), grow(sides[1], FACTOR, COPIES[kind])]);
  const results: Result[] = [];
  const record = (result: Result): void => {
    results.push(result);
    log(result.text);
  };
  const failures: string[] = [];
  const attempt = (work: Promise<Result[]>): Promise<void> =>
    work.then(
      (found) => found.forEach(record),
      (error: unknown) => {
        failures.push(messageOf(error));
        log(`failed: ${messageOf(error)}`);
      },
    );
  for (const steps of selected(CASES, '')) await attempt(runCase(sides, steps, ''));
  if (SELECTED.test(BACKUP)) {
    const [usual, large] = [await backUp(testBed, sides[0]), await backUp(testBed, sides[1])];
    for (const part of ['dump', 'load'] as const) record(resultOf(`backup: ${part}`, [usual[part], large[part]]));
  }
  for (const steps of selected([payFile('largestFile')], '')) await attempt(runOnce(sides, steps, ''));
  if (selected([...UNMINED_CASES, LAST], UNMINED).length > 0) {
    await Promise.all(sides.map(halt));
    await attempt(runOnce(sides, payFile('backlog'), UNMINED));
    for (const steps of selected(UNMINED_CASES, UNMINED)) await attempt(runCase(sides, steps, UNMINED));
    await attempt(runOnce(sides, LAST, UNMINED));
  }
  const figures = FIGURES.flatMap((name): Figure[] => {
    const worst = results.filter((each) => name in each).sort((a, b) => b[name]! - a[name]!);
    for (const [rank, each] of worst.entries())
      if (rank < 3 || each[name]! > GOALS[name]) log(`worst ${name}: ${each.text}`);
    const goal = { comparison: '<=', value: GOALS[name] } as const;
    return worst.slice(0, 1).map((each) => ({ name: `growth.${kind}.${name}`, value: each[name]!, goal }));
  });
  if (failures.length > 0) throw new Error(`these cases failed:\n${failures.join('\n')}`);
  return figures;
}

/** An answer that is less than five times as long counts as having the same size. */
function resultOf(name: string, [usual, large]: Pair<Sample>): Result {
  const ratio = large.cpuMs / usual.cpuMs;
  const isLarger = large.length > 5 * usual.length || name.includes(WHOLE_HISTORY) || name.includes(ALL_ROWS);
  const both = (key: keyof Sample): string => `${Math.round(usual[key])}/${Math.round(large[key])}`;
  const blocks = large.blocks > 0 ? `, ${both('blocks')} blocks` : '';
  return {
    [isLarger ? 'larger_answer_ratio' : 'same_answer_ratio']: ratio,
    stall_ms: Math.max(usual.stallMs, large.stallMs),
    text: `${ratio.toFixed(1)} times (${both('cpuMs')} ms${blocks}, ${both('length')} bytes, stall ${both('stallMs')} ms) ${name}`,
  };
}

/** The organizations take turns, so that other load on the host falls on both alike. */
async function runCase(sides: Pair<Organization>, steps: Case, prefix: string): Promise<Result[]> {
  const samples = steps.map((): Pair<Sample[]> => [[], []]);
  const deadline = performance.now() + STEP_MS * steps.length;
  for (let run = 1; ; run += 1) {
    for (const [side, organization] of sides.entries()) {
      organization.draw();
      for (const [at, step] of steps.entries())
        samples[at]![side]!.push(await measure(organization, () => organization.send(step)));
    }
    if (run < RUNS.least) continue;
    const results = steps.flatMap((step, at) =>
      isTimed(step) ? resultOf(nameOf(step, prefix), [typical(samples[at]![0]), typical(samples[at]![1])]) : [],
    );
    const isNearGoal = results.some((result) => FIGURES.some((name) => (result[name] ?? 0) > 0.75 * GOALS[name]));
    if (!isNearGoal || run === RUNS.most || performance.now() > deadline) return results;
  }
}

async function runOnce(sides: Pair<Organization>, steps: Case, prefix: string): Promise<Result[]> {
  const results: Result[] = [];
  for (const step of steps) {
    const sample = (organization: Organization): Promise<Sample> =>
      measure(organization, async () => {
        const length = await organization.send(step);
        if (parseStep(step).path.endsWith('/approve')) await untilSigned(organization);
        return length;
      });
    const pair = [await sample(sides[0]), await sample(sides[1])] as const;
    if (isTimed(step)) results.push(resultOf(nameOf(step, prefix), pair));
  }
  return results;
}

/** Background work and other processes only ever add to the cost. */
function typical(all: readonly Sample[]): Sample {
  const valuesOf = (key: keyof Sample): number[] => all.slice(1).map((sample) => sample[key]);
  const [cpuMs, blocks] = [Math.min(...valuesOf('cpuMs')), Math.min(...valuesOf('blocks'))];
  return { cpuMs, blocks, stallMs: median(valuesOf('stallMs')), length: median(valuesOf('length')) };
}

async function measure(organization: Organization, request: () => Promise<number>): Promise<Sample> {
  const { store, postgres } = organization;
  if (postgres) await store.query('SELECT pg_stat_statements_reset()');
  const [databaseMs, before] = [postgres ? preciseCpuMs(postgres.pid!) : 0, await organization.read()];
  const length = await request();
  const { cpuMs, stallMs } = await organization.read();
  const sample = { cpuMs: cpuMs - before.cpuMs, stallMs, length, blocks: 0 };
  if (!postgres) return sample;
  sample.cpuMs += preciseCpuMs(postgres.pid!) - databaseMs;
  const sql = 'SELECT sum(shared_blks_hit + shared_blks_read)::float8 AS blocks FROM pg_stat_statements(false)';
  return { ...sample, ...(await store.query<{ blocks: number }>(sql))[0] };
}

/** Dumps the database at its gateway, and loads the dump into a new one in this process. */
async function backUp(testBed: TestBed, organization: Organization): Promise<Record<'dump' | 'load', Sample>> {
  const { pki } = organization.gateway;
  const dump = await measure(organization, () => organization.dump(pki.file('dump')));
  const { config: database, postgres } = await newDatabase(testBed, organization.store.kind, pki.file('loaded'));
  writeFileSync(pki.file('load.json'), JSON.stringify({ dump: pki.file('dump'), database }));
  const databaseMs = (): number => (postgres ? preciseCpuMs(postgres.pid!) : 0);
  const [before, own] = [databaseMs(), process.cpuUsage()];
  await runLoadDatabase(pki.file('load.json'));
  const { user, system } = process.cpuUsage(own);
  const cpuMs = (user + system) / 1_000 + databaseMs() - before;
  return { dump, load: { cpuMs, stallMs: 0, blocks: 0, length: dump.length } };
}
