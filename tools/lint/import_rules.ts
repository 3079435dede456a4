import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { ICruiseOptions, ICruiseResult, IForbiddenRuleType } from "dependency-cruiser";
import { cruise } from "dependency-cruiser";
import extractTSConfig from "dependency-cruiser/config-utl/extract-ts-config";
import { sourcesBelow } from "./sources.js";

interface RuleFile {
  readonly forbidden: IForbiddenRuleType[];
  readonly options: ICruiseOptions;
}

export interface ImportReport {
  readonly modules: number;
  /** One line per violation: `rule: from -> to`. */
  readonly violations: readonly string[];
}

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const PLANTED = fileURLToPath(new URL("./planted/", import.meta.url));
/** The rules that the planted files violate. */
const PLANTED_RULES = [
  "core-imports",
  "core-is-pure",
  "core-wal",
  "top-level-core",
  "decisions-are-pure",
  "feature-entry-points",
  "feature-internals",
  "postgres-imports",
  "no-cycles",
];
const MODULES_MIN = 10;

/**
 * The checker throws on an empty or missing directory, so those are skipped. The module count detects if all are
 * skipped.
 */
function hasSources(dir: string): boolean {
  return sourcesBelow(dir).length > 0;
}

/** Checks the directories under `baseDir` against the rules in .dependency-cruiser.cjs. */
export async function checkImports(baseDir: string, dirs: readonly string[]): Promise<ImportReport> {
  const rules = createRequire(import.meta.url)("../../.dependency-cruiser.cjs") as RuleFile;
  const { enhancedResolveOptions, tsConfig, ...options } = rules.options;
  const result = await cruise(
    [...dirs],
    { ...options, baseDir, validate: true, ruleSet: { forbidden: rules.forbidden } },
    enhancedResolveOptions as never,
    { tsConfig: extractTSConfig(`${ROOT}${tsConfig?.fileName ?? "tsconfig.json"}`) },
  );
  const { modules, summary } = result.output as ICruiseResult;
  // Packages and Node.js modules do not prove that our own files were read.
  const ours = modules.filter((module) => dirs.some((dir) => module.source.startsWith(`${dir}/`)));
  return {
    modules: ours.length,
    violations: summary.violations.map(({ rule, from, to }) => `${rule.name}: ${from} -> ${to}`),
  };
}

/** A forbidden import often creates cycles through hundreds of modules. In that case, reports only the import. */
export function rootViolations(violations: readonly string[]): readonly string[] {
  const causes = violations.filter((line) => !line.startsWith("no-cycles:"));
  return causes.length > 0 ? causes : violations;
}

/**
 * Tests the checker first, because one release of it read nothing and reported success.
 * @throws Error if the checker misses a planted violation, or a rule is violated.
 */
export async function assertImportRules(): Promise<number> {
  const planted = await checkImports(PLANTED, ["src"]);
  for (const rule of PLANTED_RULES) {
    if (!planted.violations.some((line) => line.startsWith(`${rule}:`))) {
      throw new Error(`the import checker did not detect the planted violation of ${rule}: ${JSON.stringify(planted)}`);
    }
  }
  const real = await checkImports(ROOT, ["src", "test", "tools", "bench"].filter(hasSources));
  if (real.modules <= MODULES_MIN)
    throw new Error(`the import checker read only ${real.modules} modules; check its TypeScript support`);
  const broken = real.violations.filter((line) => !line.includes("tools/lint/planted/"));
  if (broken.length > 0) throw new Error(`import rule violations:\n  ${rootViolations(broken).join("\n  ")}`);
  return real.modules;
}
