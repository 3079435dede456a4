import type { Command } from "commander";
import { WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { type Answerer, writeLines } from "../../admin/context.js";
import { CommandFailed, codeOf, EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { type Answer, ask, best } from "../../admin/sidecars/status_query.js";
import type { LeaveJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { parseLsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import { terminalAnswerer } from "../arguments/confirmation.js";
import {
  addOutputOption,
  type CommonOptions,
  namedOnce,
  PASSFILE_LINE,
  requireConfig,
  requireNode,
  warnOfPassword,
} from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  sudo quorate leave --dry-run                what it would do, and what stands in the way; the node stays as it is
  quorate pause                               first: no other node becomes the leader meanwhile
  sudo quorate leave                          on the host of the leader, once its sidecar is stopped: a plain primary
  sudo quorate leave --standby 'host=10.0.0.1 user=standby passfile=/var/lib/postgresql/standby.pgpass'
                                              on each other host: a plain standby of it. The file belongs to Postgres'
                                              user, has mode 600, and holds a line ${PASSFILE_LINE}

The data stays where it is. The configuration that Postgres reads gets the settings and the lines for clients that were in
force, and a copy of each changed file is kept. What the sidecars made in the database goes.

The primary must have every commit that was acknowledged. So the sidecars of the others answer meanwhile, or as many of
them as it takes to be sure.

With --dry-run a stopped primary is started once behind a shut door, as its sidecar does, and stopped again: only that shows where
its log ends.

Exit codes: 0 done, 1 failed (the message says what to do), 4 refused, the node is as it was.`;

const PASSFILE = `write passfile=FILE instead, with a line ${PASSFILE_LINE} in that file, which Postgres' user owns (mode 600)`;

/** What another sidecar says, as the proof needs it. */
interface Heard {
  readonly id: string;
  readonly member: boolean;
  readonly paused: boolean;
  readonly promise: Term;
  readonly position: Position | null;
}

type As =
  | { readonly kind: "primary"; readonly heard: readonly Heard[] }
  | { readonly kind: "standby"; readonly conninfo: string | null };

interface Refused {
  readonly code: string;
  readonly reason: string;
  readonly missing: readonly string[];
  readonly next_step: string;
}

/** What the command needs of Postgres; main.ts hands it in. */
export type LeaveCluster = (order: {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly as: As;
  readonly dryRun: boolean;
  readonly warn: (text: string) => void;
}) => Promise<
  | {
      readonly left: {
        readonly timeline: bigint;
        readonly kept: readonly string[];
        readonly next: readonly string[];
      };
      readonly refusal: null;
    }
  | { readonly left: null; readonly refusal: Refused }
  /** The answer to a dry run. */
  | { readonly left: null; readonly refusal: null; readonly would: readonly string[] }
>;

interface LeaveOptions extends CommonOptions {
  /** True: without a value. */
  readonly standby?: string | true;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function registerLeave(leave: LeaveCluster, answerer: Answerer = terminalAnswerer()) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("leave")
      .argument("[node]", "the node (default: the one of this host)")
      .description("make a plain Postgres of the data of the node of this host, without Quorate")
      .option("--standby [conninfo]", "a standby of the plain primary, which it finds by these words of libpq")
      .option("--dry-run", "say what would happen, and leave the node as it is")
      .option("-y, --yes", "do not ask; needed without a terminal")
      .option("-c, --config <file>", WHICH_CONFIG)
      .option("--node <id>", "the same as the argument")
      .addHelpText("after", EXAMPLES);
    addOutputOption(command).action(async (named: string | undefined, _: unknown, self: Command) => {
      const options = self.opts<LeaveOptions>();
      requireConninfo(options);
      if (typeof options.standby === "string") warnOfPassword(context, "--standby", options.standby, PASSFILE);
      const config = await requireConfig(context, { config: options.config, secrets: "skip" });
      const node = requireNode(context, config, namedOnce(named, options.node));
      if (node.witness)
        throw new CommandFailed(
          EXIT.refused,
          "node_is_witness",
          `nothing was done: ${node.id} is a witness, and has no data that could become a plain Postgres; next: stop its sidecar once the others have left`,
        );
      const tls = await requireMaterial(context, config, node.id);
      const others = (await ask({ ...config, nodes: config.nodes.filter(({ id }) => id !== node.id) }, tls)).filter(
        ({ status }) => status !== null,
      );
      const startedMs = performance.now();
      const as = asOf(options, others);
      const dryRun = options.dryRun === true;
      const common = { schema: "quorate.leave/1" as const, node: node.id, as: as.kind, dry_run: dryRun, plan: null };
      const refusal = as.kind === "standby" ? stillNeeded(others, node.id) : null;
      if (refusal !== null) return report(context, options, { ...common, ...nothing(refusal), took_ms: 0 });
      if (!dryRun) await mustAgree(options, answerer, node, as.kind);
      const warn = (text: string) => writeLines(context.stderr, text);
      const outcome = await leave({ config, node, as, dryRun, warn }).catch((error: Error) => {
        throw new CommandFailed(
          EXIT.failed,
          codeOf(error, "leave_failed"),
          `${error.message}; mend that, and run the command again`,
        );
      });
      report(context, options, { ...common, ...toldOf(outcome), took_ms: Math.round(performance.now() - startedMs) });
    });
  };
}

/** `--standby n2` would take the node's name for the connection. */
function requireConninfo({ standby }: LeaveOptions): void {
  if (standby === undefined || standby === true || /^\s*(\w+\s*=|postgres(ql)?:\/\/)/.test(standby)) return;
  throw new CommandFailed(
    EXIT.usage,
    "invalid_argument",
    `--standby ${standby}: write it as libpq reads it, such as 'host=10.0.0.1 user=standby'; to name the node, write it first`,
  );
}

function asOf({ standby }: LeaveOptions, others: readonly Answer[]): As {
  if (standby === undefined) return { kind: "primary", heard: others.flatMap(heardOf) };
  return { kind: "standby", conninfo: standby === true ? null : standby };
}

function heardOf({ id, status }: Answer): Heard[] {
  const own = status?.nodes.find((node) => node.id === id);
  if (status === null || own === undefined) return [];
  const { timeline, flush_lsn: lsn, promise, member } = own;
  const position = timeline === null || lsn === null ? null : { timeline: BigInt(timeline), lsn: parseLsn(lsn) };
  // Without a position or a promise nothing is proven.
  const proves = member !== false && position !== null && promise !== null;
  return [{ id, member: proves, paused: status.paused, promise: BigInt(promise ?? 0), position }];
}

/** A member that leaves takes its copy and its vote with it. */
function stillNeeded(others: readonly Answer[], node: string): Refused | null {
  const status = best(others);
  if (status === null) return null;
  const { leader, established, paused, ruleset } = status;
  const leads = leader !== null && others.some((other) => other.id === leader && other.status?.leader === leader);
  if (leads && established && ruleset?.cohort.includes(node) !== false)
    return {
      code: "member",
      missing: [],
      reason: `${leader} leads, and its commits count on the copy of ${node}`,
      next_step: `to go on without ${node}: quorate remove ${node}. To end the cluster, begin with ${leader}: docs/adopt.md says how`,
    };
  if (leads || paused) return null;
  return {
    code: "not_paused",
    missing: [],
    reason: `the others elect a leader, and may need ${node} for that`,
    next_step: "quorate pause, then ask again",
  };
}

function toldOf(outcome: Awaited<ReturnType<LeaveCluster>>) {
  if ("would" in outcome) return { ...NOTHING, ok: true, plan: [...outcome.would] };
  if (outcome.left === null) return nothing(outcome.refusal);
  const { timeline, kept, next } = outcome.left;
  return { ok: true, timeline: Number(timeline), refusal: null, kept: [...kept], next_steps: [...next] };
}

const NOTHING = { ok: false, timeline: null, kept: [], next_steps: [], refusal: null };

function nothing(refusal: Refused): Pick<LeaveJson, "ok" | "timeline" | "kept" | "next_steps" | "refusal"> {
  return { ...NOTHING, refusal: { ...refusal, missing: [...refusal.missing] } };
}

async function mustAgree(
  { yes }: LeaveOptions,
  answerer: Answerer,
  { id }: NodeConfig,
  kind: As["kind"],
): Promise<void> {
  if (yes === true) return;
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "nothing was done: without a terminal to ask, add --yes",
    );
  const end = kind === "primary" ? "The cluster ends with that" : "It takes part in no election any more";
  if (await answerer.yes(`make a plain ${kind} of ${id}? ${end}.`)) return;
  throw new CommandFailed(EXIT.refused, "not_confirmed", "nothing was done");
}

function report(context: CliContext, { output }: LeaveOptions, json: LeaveJson): void {
  const { ok, node, as, timeline, kept, next_steps, refusal, plan } = json;
  context.exitWith(ok ? EXIT.done : EXIT.refused);
  if (output === "json") writeJson(context.stdout, json);
  const said =
    refusal !== null
      ? `refused, ${node} is as it was: ${refusal.reason}; next: ${refusal.next_step}`
      : plan !== null
        ? [`${node} can become a plain ${as}. quorate leave would`, ...numbered(plan), "nothing was done"].join("\n")
        : [
            `${node} is a plain ${as}, on timeline ${timeline}`,
            ...(kept.length === 0
              ? []
              : ["what stood in the files that were changed:", ...kept.map((path) => `  ${path}`)]),
            "next:",
            ...numbered(next_steps),
          ].join("\n");
  writeLines(output === "json" || !ok ? context.stderr : context.stdout, said);
}

function numbered(steps: readonly string[]): readonly string[] {
  return steps.map((step, i) => `  ${i + 1}. ${step}`);
}
