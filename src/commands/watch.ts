import type { Command } from "commander";
import { statusWithWarnings } from "../admin_client/analysis/warnings.js";
import { EXIT } from "../admin_client/errors.js";
import { StatusPoller } from "../admin_client/sidecars/status_polling.js";
import { fetchNodeStatus, mostCurrentStatus, type StatusResponse } from "../admin_client/sidecars/status_query.js";
import { abortableSleep } from "../admin_client/waiting.js";
import { addCommonOptions, type CommonOptions } from "../cli/arguments/options.js";
import { invalidOption, requireLimit } from "../cli/arguments/values.js";
import type { CliContext, RegisterCommand } from "../cli/context.js";
import {
  ENTER_ALTERNATE_SCREEN,
  fitLines,
  LEAVE_ALTERNATE_SCREEN,
  overwriteScreen,
  paintFor,
  printable,
  processTerminal,
  type StopReason,
  type Terminal,
} from "../cli/output/terminal.js";
import { openCluster } from "../cli/query.js";
import type { ClusterConfig } from "../config/cluster_config.js";
import { parseDuration } from "../config/units.js";
import type { WatchJson } from "../json_output/inspection_schemas.js";
import type { StatusJson } from "../json_output/schemas.js";
import type { TlsMaterial } from "../platform/tls/material.js";
import { changesBetween, NO_ANSWER, renderFrame, type WatchFrame } from "./output/watch_screen.js";
import { ALL_NODES_HELP } from "./status.js";

const EXAMPLES = `
Examples:
  quorate watch -c quorate.yaml                 show the status and recent changes, refreshed every second
  quorate watch -c quorate.yaml --interval 200ms
  quorate watch -c quorate.yaml -o json         print one JSON line per update: the status, plus \`at\` and \`silent\`
  quorate watch -c quorate.yaml | tee log       without a terminal, print one line per change

Press Ctrl-C to stop. An unresponsive node does not delay updates from the others.
Exit codes: 0 stopped by --count or SIGTERM, 130 interrupted.`;

const INTERVAL_MS = { min: 100, max: 3_600_000 };
const EVENTS_KEPT = 20;
/** How long the first frame waits for all nodes to respond. */
const FIRST_FRAME_TIMEOUT_MS = 500;

interface WatchOptions extends CommonOptions {
  readonly interval: string;
  readonly count?: string;
}

/** @param onSignal is called if a signal has stopped the command, which must then exit even with unread output. */
export function registerWatch(onSignal: () => void, terminal = processTerminal()): RegisterCommand {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("watch")
      .description("monitor the cluster status and replication lag continuously")
      .option("--interval <duration>", "polling interval, such as 500ms, 1s or 1m", "1s")
      .option("--count <n>", "exit after this number of updates")
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command, ALL_NODES_HELP).action(async (options: WatchOptions) => {
      const intervalMs = parseInterval(options.interval);
      const count = requireLimit("--count", options.count);
      const { config, tls } = await openCluster(context, options);
      const view = viewFor(options.output, { context, terminal, config, tls, intervalMs });
      const reason = await pollStatus({ config, tls, terminal, view, intervalMs, count });
      if (reason !== "counted" && reason !== "closed") onSignal();
      context.exitWith(reason === "SIGINT" ? EXIT.interrupted : EXIT.done);
    });
  };
}

function parseInterval(text: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && ms >= INTERVAL_MS.min && ms <= INTERVAL_MS.max) return ms;
  throw invalidOption("--interval", text, "a duration from 100ms to 60m, such as 500ms or 2s");
}

/** An output format. `redraw` redraws the last frame after the terminal is resized. */
interface View {
  begin(): void;
  show(answers: readonly StatusResponse[]): void;
  redraw(): void;
  end(): void;
}

interface PollOptions {
  readonly config: ClusterConfig;
  /** Null without TLS. */
  readonly tls: TlsMaterial | null;
  readonly terminal: Terminal;
  readonly view: View;
  readonly intervalMs: number;
  readonly count: number;
}

async function pollStatus({
  config,
  tls,
  terminal,
  view,
  intervalMs,
  count,
}: PollOptions): Promise<StopReason | "counted"> {
  const stop = new AbortController();
  let reason: StopReason | "counted" = "counted";
  const stopListening = terminal.onStop((stopReason) => {
    if (!stop.signal.aborted) reason = stopReason;
    stop.abort();
  });
  const stopResizing = terminal.onResize(() => view.redraw());
  const nodes = new Map(config.nodes.map((node) => [node.id, node]));
  const polling = new StatusPoller({
    ids: [...nodes.keys()],
    intervalMs,
    signal: stop.signal,
    fetchNode: async (id, signal) => {
      const node = nodes.get(id);
      return node === undefined
        ? { id, status: null, reason: "unknown", certificateUntilMs: null }
        : fetchNodeStatus(config, node, tls, signal);
    },
  });
  view.begin();
  try {
    // No later frame would correct the only one.
    if (count === 1) await polling.complete;
    else await Promise.race([polling.complete, abortableSleep(FIRST_FRAME_TIMEOUT_MS, stop.signal)]);
    for (let updates = 0; !stop.signal.aborted;) {
      if (terminal.ready()) {
        view.show(polling.answers());
        updates += 1;
      }
      if (updates >= count) break;
      await abortableSleep(intervalMs, stop.signal);
    }
  } finally {
    stop.abort();
    stopResizing();
    stopListening();
    view.end();
  }
  return reason;
}

interface ViewOptions {
  readonly context: CliContext;
  readonly terminal: Terminal;
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  readonly intervalMs: number;
}

function viewFor(output: CommonOptions["output"], options: ViewOptions): View {
  if (output === "json") return jsonView(options);
  return options.terminal.isTty ? screenView(options) : lineView(options);
}

const NO_OP = (): void => undefined;

function jsonView({ context, config, tls }: ViewOptions): View {
  const show = (answers: readonly StatusResponse[]) => {
    const line: WatchJson = {
      ...statusWithWarnings(config, answers, tls),
      at: new Date().toISOString(),
      silent: answers.flatMap(({ id, status, reason }) => (status === null ? [{ id, reason: reason ?? "" }] : [])),
    };
    context.stdout.write(`${JSON.stringify(line)}\n`);
  };
  return { begin: NO_OP, show, redraw: NO_OP, end: NO_OP };
}

/** Prints one line per change, for a pipe or a file. */
function lineView({ context }: ViewOptions): View {
  let before: StatusJson | null = null;
  let first = true;
  const show = (answers: readonly StatusResponse[]) => {
    const now = mostCurrentStatus(answers);
    const changes = first && now === null ? [NO_ANSWER] : changesBetween(before, now);
    for (const change of changes) context.stdout.write(`${new Date().toISOString()} ${change}\n`);
    before = now;
    first = false;
  };
  return { begin: NO_OP, show, redraw: NO_OP, end: NO_OP };
}

function screenView({ context, terminal, config, tls, intervalMs }: ViewOptions): View {
  const paint = paintFor(context.env, true);
  let before: StatusJson | null = null;
  let lastFrame: WatchFrame | null = null;
  let events: readonly string[] = [];
  const draw = (frame: WatchFrame) => {
    const size = terminal.size();
    context.screen.write(overwriteScreen(fitLines(printable(renderFrame(frame, size.columns)), size)));
  };
  return {
    begin: () => context.screen.write(ENTER_ALTERNATE_SCREEN),
    show: (answers) => {
      const now = mostCurrentStatus(answers);
      const at = clockTime(new Date());
      // The first frame has nothing to compare with.
      if (lastFrame !== null) events = [...events, ...changesBetween(before, now).map((text) => `${at}  ${text}`)];
      events = events.slice(-EVENTS_KEPT);
      before = now;
      lastFrame = { status: statusWithWarnings(config, answers, tls), answers, events, at, everyMs: intervalMs, paint };
      draw(lastFrame);
    },
    redraw: () => {
      if (lastFrame !== null) draw(lastFrame);
    },
    // Leave the last frame on the normal screen.
    end: () =>
      context.screen.write(
        `${LEAVE_ALTERNATE_SCREEN}${lastFrame === null ? "" : `${printable(renderFrame(lastFrame))}\n`}`,
      ),
  };
}

function clockTime(now: Date): string {
  return now.toTimeString().slice(0, 8);
}
