/** docs/reference/metrics.md, from what the exporters print for a node that has a value for every metric. */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import type { Feed } from "../../src/features/feed/api.js";
import { FeedReport } from "../../src/features/feed/text.js";
import { registerCheckAges } from "../../src/platform/telemetry/check_metrics.js";
import { EventMetrics } from "../../src/platform/telemetry/prometheus.js";
import { renderGauges } from "../../src/sidecar/http/gauges.js";
import { renderPatroniMetrics } from "../../src/sidecar/http/patroni_metrics.js";
import { BACKUP_STATUS } from "../../test/unit/features/backup/samples.js";
import { leader, row, STATUS } from "../../test/unit/sidecar/http/fake_view.js";
import type { Source } from "../lint/sources.js";
import { code, codeBlock, escapeMarkdown, page, paragraph, requireNone, table } from "./markdown.js";

export interface Metric {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labels: readonly string[];
}

interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
  readonly annotations: Readonly<Record<string, string>>;
}

/** Parses the Prometheus text format. */
export function metricsIn(text: string): readonly Metric[] {
  const metrics = [...text.matchAll(/^# TYPE (\w+) (\w+)$/gm)].map(([, name = "", type = ""]): Metric => {
    const help = new RegExp(`^# HELP ${name} (.*)$`, "m").exec(text)?.[1]?.trim() ?? "";
    const sample = new RegExp(`^${name}(?:_count)?\\{(.*)\\}`, "m").exec(text)?.[1] ?? "";
    return { name, type, help, labels: [...sample.matchAll(/(\w+)="/g)].map(([, label = ""]) => label) };
  });
  requireNone(
    "metrics without a help text",
    metrics.filter(({ help }) => help === "").map(({ name }) => name),
  );
  return metrics.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** An exporter omits a metric without a value, so the sample node below must be extended for a new one. */
export function requireAllExported(metrics: readonly Metric[], sources: readonly Source[]): void {
  const named = sources
    .filter(({ path, text }) => text.includes('from "prom-client"') || path.startsWith("src/sidecar/http/gauges/"))
    .flatMap(({ text }) => [...text.matchAll(/"((?:quorate|process)_\w+)"|\bgauge\(\s*"(\w+)"/g)])
    .map(([, name, patroni]) => name ?? `patroni_${patroni}`);
  const missing = named.filter((name) => !metrics.some((metric) => metric.name === name));
  requireNone("metrics for which the sample node in tools/reference/metrics.ts has no value", missing);
}

function sampleView() {
  const work = {
    source: "n2",
    attempt: 1,
    reason: "",
    phase: "copying",
    bytes: 1,
    totalBytes: 2,
    bytesPerS: 1,
    leftMs: 1,
  } as const;
  const rejoin = { term: 3n, ms: 1, method: "clone", percent: 50, work } as const;
  const clusterSettings = { decided: null, applied: 0 };
  const status = { ...STATUS, clusterSettings, replayLsn: 1n, facts: { ...STATUS.facts, rejoin } };
  const own = row("n1", {
    replay_lag_bytes: 1,
    replay_lag_ms: 1,
    replay_bytes_per_s: 1,
    troubles: [{ code: "library_missing", text: "", next: "" }],
    takeover: { state: "unfit", risks: [{ code: "library_missing", subject: "", effect: "errors" }] },
  });
  const poolers = [{ name: "app1", problems: [{ code: "pool_mode" as const, text: "", next: "" }] }];
  return leader(
    { status, leaseLeftMs: 1 },
    { nodes: [own, row("n2"), row("n3")], poolers, backup: { ...BACKUP_STATUS, second: BACKUP_STATUS } },
  );
}

/** The body of `/metrics` of a sidecar that has a value for every metric. */
export async function sampleExposition(): Promise<string> {
  const options = { cluster: "shop", node: "n1", version: "0", nodeVersion: "0" };
  const figures = { cpuSeconds: 1, residentBytes: 1, startedUnixSeconds: 1, restarts: 1 };
  const events = new EventMetrics(options);
  registerCheckAges(events.registry, () => [{ name: "disks", ageMs: 1 }]);
  events.recordEvent({ kind: "note", level: "info", mark: "chosen", text: "", data: { recruit_ms: 1 } });
  const gauges = await renderGauges({ kind: "current", view: sampleView() }, figures, options, {
    ids: [{ kind: "transaction", left: 1 }],
    horizons: [{ holder: "slot", age: 1 }],
    capacities: [{ parameter: "max_connections", used: 1, limit: 1 }],
    certificates: [{ certificate: "node", notAfterMs: 1, lifetimeMs: 1 }],
    replayStalenessMs: 1,
    failoverAgeMs: 1,
    hotBytes: 1,
    cachedHotBytes: 1,
    isFailsafeReady: true,
  });
  return `${gauges}\n${await events.registry.metrics()}`;
}

async function sidecarMetrics(): Promise<readonly Metric[]> {
  return metricsIn(await sampleExposition());
}

async function patroniMetrics(): Promise<readonly Metric[]> {
  const times = { startedUnixSeconds: 1, replayedUnixSeconds: 1, replayPaused: false };
  return metricsIn(await renderPatroniMetrics(sampleView(), { scope: "shop", nowUnixMs: 1000, times }));
}

async function feedMetrics(): Promise<readonly Metric[]> {
  const feed: Pick<Feed, "progress"> = { progress: async () => ({ lagBytes: 1n, lagSeconds: 1, sparedBytes: 1n }) };
  return metricsIn(await new FeedReport(feed as Feed, "slot").metrics());
}

/** @param common the labels that the text above the table names. */
function metricTable(metrics: readonly Metric[], common: readonly string[]): string {
  const ownLabels = ({ labels }: Metric) => labels.filter((label) => !common.includes(label));
  const hasLabels = metrics.some((metric) => ownLabels(metric).length > 0);
  const rows = metrics.map((metric) => [
    code(metric.name),
    metric.type,
    ownLabels(metric).map(code).join(", "),
    escapeMarkdown(metric.help),
  ]);
  const columns = (cells: readonly string[]) => (hasLabels ? cells : cells.toSpliced(2, 1));
  return table(columns(["Metric", "Type", "Labels", "Description"]), rows.map(columns));
}

function alertSections(): readonly string[] {
  const file = readFileSync(new URL("../../deploy/quorate.rules.yml", import.meta.url), "utf8");
  const { groups } = parse(file) as { readonly groups: readonly { readonly rules: readonly Alert[] }[] };
  return groups
    .flatMap(({ rules }) => rules)
    .flatMap((rule) => [
      `### ${rule.alert}`,
      `Severity: ${rule.labels.severity}. Fires ${rule.for === undefined ? "immediately" : `after ${code(rule.for)}`}.`,
      codeBlock(rule.expr, "promql"),
      ...Object.values(rule.annotations).map((text) =>
        paragraph(escapeMarkdown(withPlaceholders(text).replace(/\.?$/, "."))),
      ),
    ]);
}

/** `{{ $labels.node }}` becomes `NODE`. */
function withPlaceholders(annotation: string): string {
  return annotation.replace(/\{\{\s*\$(?:labels\.)?(\w+)[^}]*\}\}/g, (_, name: string) => name.toUpperCase());
}

export async function metricsPage(sources: readonly Source[]): Promise<string> {
  const [sidecar, patroni, feed] = await Promise.all([sidecarMetrics(), patroniMetrics(), feedMetrics()]);
  requireAllExported([...sidecar, ...patroni, ...feed], sources);
  return page("Metrics and alerts", "the exporters in src and deploy/quorate.rules.yml", [
    paragraph(`Every Prometheus metric that Quorate exports, and the alerting rules that ship with it. A metric whose value is
      currently unknown is omitted, not reported as zero. \`quorate pooler\` exports no metrics; \`quorate status\` reports its
      problems.`),
    "## Sidecar metrics",
    paragraph(
      `Each sidecar serves these at \`/metrics\` on \`http.port\` (default 8008). All have the labels \`cluster\` and \`node\`.`,
    ),
    metricTable(sidecar, ["cluster", "node"]),
    "## Patroni-compatible metrics",
    paragraph(`\`/metrics?compat=patroni\` adds these for existing Patroni dashboards. All have the labels \`scope\` (the
      cluster) and \`name\` (the node).`),
    metricTable(patroni, ["scope", "name"]),
    "## Change data capture metrics",
    "`quorate feed --metrics PORT` serves these at `/metrics`. All have the label `slot`.",
    metricTable(feed, ["slot"]),
    "## Alerts",
    paragraph(`These rules are in [deploy/quorate.rules.yml](../../deploy/quorate.rules.yml). They assume that the scrape job
      is named \`quorate\`.`),
    ...alertSections(),
  ]);
}
