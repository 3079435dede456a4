/** `npm run generate:reference` writes the generated files of docs/ and deploy/. With `--check` it fails if one is out of date. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { sourcesBelow } from "../lint/sources.js";
import { cliPage, readCommandTree } from "./cli.js";
import { configurationKeys, configurationPage } from "./configuration.js";
import { annotatedSchema, jsonSchema } from "./json_schema.js";
import { LOG_EVENT_MEANINGS } from "./log_event_meanings.js";
import { logEvents, logEventsPage } from "./log_events.js";
import { metricsPage } from "./metrics.js";
import { PARAMETER_REASONS } from "./parameter_reasons.js";
import { parametersPage, parametersSet } from "./parameters.js";
import { proxyFiles } from "./proxy_files.js";
import { statusCodeFiles } from "./status_codes.js";

const ROOT = new URL("../../", import.meta.url);

const sources = sourcesBelow("src");
const scripts = sourcesBelow("src", ".sh");
const schema = annotatedSchema();
const files = {
  "docs/reference/configuration.md": configurationPage(configurationKeys(schema)),
  "docs/reference/quorate.schema.json": `${JSON.stringify(jsonSchema(schema), null, 2)}\n`,
  "docs/reference/metrics.md": await metricsPage(sources),
  "docs/reference/log-events.md": logEventsPage(logEvents([...sources, ...scripts]), LOG_EVENT_MEANINGS),
  "docs/reference/parameters-set.md": parametersPage(parametersSet(), PARAMETER_REASONS),
  "docs/reference/cli.md": cliPage(readCommandTree()),
  ...statusCodeFiles(),
  ...proxyFiles(),
};

for (const [name, text] of Object.entries(files)) {
  const file = new URL(name, ROOT);
  if (existsSync(file) && readFileSync(file, "utf8") === text) continue;
  if (process.argv.includes("--check")) {
    process.stderr.write(`${name} is out of date; run: npm run generate:reference\n`);
    process.exitCode = 1;
  } else {
    mkdirSync(new URL(".", file), { recursive: true });
    writeFileSync(file, text);
  }
}
