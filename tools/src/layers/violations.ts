import { cruise, type ICruiseResult } from 'dependency-cruiser';
import { folderCycles, type Import } from './folder-cycles.ts';
import { forbidden, PACKAGES } from './rules.ts';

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
  return [
    ...summary.violations.map(({ from, to, rule }) => `${rule.name}: ${from} → ${to}. ${advice(rule.name)}`),
    ...folderCycles(imports).map((cycle) => `no-folder-cycle: ${cycle.map((step) => step.join(' → ')).join(', ')}`),
  ];
}
