/** `npm run generate:reference` writes the generated files of docs/reference. With `--check` it fails if one is out of date. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { sourcesBelow } from "../tidy/sources.js";
import { cliPage, readCommandTree } from "./cli.js";
import { configurationKeys, configurationPage } from "./configuration.js";
import { annotatedSchema, jsonSchema } from "./json_schema.js";
import { LOG_EVENT_MEANINGS } from "./log_event_meanings.js";
import { logEvents, logEventsPage } from "./log_events.js";
import { metricsPage } from "./metrics.js";

const DIRECTORY = new URL("../../docs/reference/", import.meta.url);

const sources = sourcesBelow("src");
const schema = annotatedSchema();
const files = {
  "configuration.md": configurationPage(configurationKeys(schema)),
  "quorate.schema.json": `${JSON.stringify(jsonSchema(schema), null, 2)}\n`,
  "metrics.md": await metricsPage(sources),
  "log-events.md": logEventsPage(logEvents(sources), LOG_EVENT_MEANINGS),
  "cli.md": cliPage(readCommandTree()),
};

for (const [name, text] of Object.entries(files)) {
  const file = new URL(name, DIRECTORY);
  if (existsSync(file) && readFileSync(file, "utf8") === text) continue;
  if (process.argv.includes("--check")) {
    process.stderr.write(`docs/reference/${name} is out of date; run: npm run generate:reference\n`);
    process.exitCode = 1;
  } else {
    mkdirSync(DIRECTORY, { recursive: true });
    writeFileSync(file, text);
  }
}
