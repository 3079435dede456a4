import { assertImportRules } from "./import_rules.js";

/** `npm run check:imports`: lists import rule violations and exits with 1, or prints the number of modules checked. */
try {
  process.stdout.write(`no import rule violations in ${await assertImportRules()} modules\n`);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
