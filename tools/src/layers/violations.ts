import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cruise, type ICruiseResult } from 'dependency-cruiser';
import { folderCycles, type Import } from './folder-cycles.ts';
import { FEATURES, forbidden, PACKAGES, UNTYPED_NODE_USE } from './rules.ts';

export async function importViolations(baseDir: string): Promise<string[]> {
  const { output } = await cruise(
    PACKAGES,
    {
      baseDir,
      validate: true,
      ruleSet: { forbidden },
      tsPreCompilationDeps: true,
      skipAnalysisNotInRules: true,
      exclude: 'node_modules|^scripts/',
    },
    { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default'] },
  );
  const { modules, summary } = output as ICruiseResult;
  const imports = modules
    .filter(({ source }) => !source.endsWith('.test.ts'))
    .flatMap(({ source, dependencies }) => dependencies.map(({ resolved }): Import => [source, resolved]));
  // dependency-cruiser finds no imports, and reports no error, when it cannot start the TypeScript parser.
  if (modules.every(({ dependencies }) => dependencies.length === 0))
    throw new Error(`No imports were read in ${baseDir}.`);
  const advice = (name: string): string => forbidden.find((rule) => rule.name === name)?.comment ?? '';
  const untyped = modules
    .filter(({ source }) => FEATURES.test(source) && !source.endsWith('.test.ts'))
    .flatMap(({ source }) => {
      const use = UNTYPED_NODE_USE.exec(readFileSync(join(baseDir, source), 'utf8'));
      return use === null ? [] : `typed-node: ${source} has "${use[0]}". ${advice('typed-node')}`;
    });
  return [
    ...untyped,
    ...summary.violations.map(({ from, to, rule }) => `${rule.name}: ${from} → ${to}. ${advice(rule.name)}`),
    ...folderCycles(imports).map((cycle) => `no-folder-cycle: ${cycle.map((step) => step.join(' → ')).join(', ')}`),
  ];
}
