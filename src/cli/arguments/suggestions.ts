/** Suggests a complete command line for a mistyped command, or for a command of another tool such as patronictl. */

import type { Command } from "commander";
import { nearestWord } from "../../core/nearest_word.js";

/** The cluster and node names from the configuration; null and empty without one. */
export interface KnownNames {
  readonly cluster: string | null;
  readonly nodes: readonly string[];
}

/** Maps a command's option names, without dashes, to whether each takes a value. Null for an unknown command. */
type KnownOptions = (command: string) => ReadonlyMap<string, boolean> | null;

/**
 * Commands of Patroni, repmgr, pg_auto_failover, Kubernetes, systemd and psql, with their equivalents. NODE is a
 * placeholder for the node name.
 */
const PHRASES: readonly (readonly [string, string])[] = [
  [
    "node status|node list|node check|cluster show|cluster status|cluster matrix|show state|show standby-names",
    "status",
  ],
  ["get nodes|get node|get pods|get pod|get|describe|topology|members|is-active|show", "status"],
  ["cluster event|cluster events|show events|events", "history"],
  ["standby switchover|perform switchover|perform promotion|standby follow|promote|demote|rollout", "switchover"],
  ["perform failover|standby promote", "failover"],
  ["service pause", "pause"],
  ["service unpause|service resume|unpause", "resume"],
  ["service status", "status"],
  ["show uri|dsn", "uri"],
  ["enable maintenance|drain|cordon", "maintenance NODE"],
  ["disable maintenance|uncordon", "maintenance NODE --end"],
  ["config get|show-config|show settings", "config show"],
  ["diff|config-diff", "config diff"],
  ["tls-init|tls create|tls generate", "tls init"],
  ["config validate|config test|validate|lint", "config check"],
  ["edit-config", "config edit"],
  ["daemon-reload|try-restart", "reload --all"],
  ["query|exec|connect|sql|\\l|\\conninfo|\\d", "psql"],
  ["top|monitor", "watch"],
  ["list|ls|ps", "status"],
  ["migrate rollback|migrate revert|migrate undo", "migrate back"],
  ["migrate cutover|migrate switchover|migrate promote", "migrate switch"],
  ["migrate stat|migrate progress|migrate show", "migrate status"],
  ["v", "version"],
];
/**
 * Options of other tools that name the new leader (`NEW_LEADER_OPTIONS`) and the current leader
 * (`CURRENT_LEADER_OPTIONS`).
 */
const NEW_LEADER_OPTIONS = new Set(["candidate", "target", "new-leader", "new-primary", "master-candidate"]);
const CURRENT_LEADER_OPTIONS = new Set(["master", "leader", "primary", "from", "current-leader"]);
/** Options of other tools, with their equivalents. */
const RENAMED = new Map([
  ["format", "output"],
  ["f", "output"],
  ["scheduled", "at"],
  ["config-file", "config"],
]);
/**
 * Options to drop. In patronictl, --force skips the prompt, but here it terminates transactions. Commands always wait.
 */
const IGNORED_OPTIONS = new Set(["force", "wait"]);
const TAKES_NODE = new Set([
  "restart",
  "reload",
  "reinit",
  "remove",
  "join",
  "maintenance",
  "uninstall",
  "force-remove",
  "open-snapshot",
  "readmit",
]);
const NODE_BY_OPTION = new Set(["run", "password", "history"]);
const LEADER_TRANSFERS = new Set(["switchover", "failover"]);
/**
 * Read-only commands. Only these are suggested despite an unrecognized argument, which could be a misspelled
 * `--dry-run`.
 */
const READ_ONLY = new Set([
  ...["status", "watch", "history", "explain", "uri", "version"],
  ...["config check", "config show", "config diff"],
]);
/** Options that are often typed without dashes. */
const BARE_OPTIONS = new Map([
  ["all", "all"],
  ["pending", "pending"],
  ...["end", "off", "stop", "disable"].map((word) => [word, "end"] as const),
]);

/** The words after `quorate`. */
export type CommandLine = readonly string[];

/** Returns the command lines that the user may have meant, to be run in order. Empty if there is no suggestion. */
export function suggestCommand(argv: CommandLine, names: KnownNames, program: Command): CommandLine[] {
  const optionsOf = optionLookup(program);
  const words = argv[0] === "quorate" ? argv.slice(1) : [...argv];
  const match = matchCommand(words, program);
  if (match === null) return [];
  const { command, rest } = match;
  if (rest.includes("help") || ["--help", "-h"].includes(rest.at(-1) ?? "")) return [[...command.split(" "), "--help"]];
  if (command === "psql") return suggestPsql(words, names);
  const subcommands = visible(program).find((each) => each.name() === command)?.commands ?? [];
  if (subcommands.length > 0 && /^\w/.test(rest[0] ?? "")) return suggestSubcommand(command, rest, subcommands);
  const known = optionsOf(command.replace(/ (NODE|--).*/, "")) ?? new Map<string, boolean>();
  const parsed = parseArguments(command === "adopt" ? withPlan(rest) : rest, known, names);
  if (command === "status" && parsed.watches) return [["watch"]];
  if (parsed.unrecognized && !READ_ONLY.has(command)) return [];
  const lines = commandLines(command, parsed, known.has("all"));
  return lines?.map((line) => [...line.split(" "), ...parsed.options]) ?? [];
}

/** Returns the commands with their nodes but without options, or null if a given node cannot be passed to them. */
function commandLines(
  command: string,
  { nodes, to, options, namesCluster }: ParsedArguments,
  hasAll: boolean,
): readonly string[] | null {
  const last = nodes.at(-1);
  if (command.includes("NODE")) return [command.replace("NODE", nodes[0] ?? "NODE")];
  if (LEADER_TRANSFERS.has(command)) {
    const next = to ?? last;
    return [next === undefined || options.includes("--to") ? command : `${command} --to ${next}`];
  }
  if (last === undefined) {
    if (!TAKES_NODE.has(command)) return [command];
    // Without a node, the command applies to the local node, whereas patronictl applies it to all nodes.
    if (namesCluster && !options.includes("--all")) return hasAll ? [`${command} --all`] : null;
    // For `remove`, --node selects a certificate and not the node to remove.
    return command === "remove" ? null : [command];
  }
  if (hasAll && TAKES_NODE.has(command)) return nodes.map((node) => `${command} ${node}`);
  if (command === "force-remove") return [[command, ...nodes].join(" ")];
  // Suggest a destructive command for one node only.
  if (TAKES_NODE.has(command)) return [`${command} ${last}`];
  if (NODE_BY_OPTION.has(command)) return [`${command} --node ${last}`];
  return READ_ONLY.has(command) ? [command] : null;
}

/** Rewrites `adopt DIRECTORY` and `adopt plan DIRECTORY`, because only --plan takes a directory. */
function withPlan(rest: readonly string[]): readonly string[] {
  const [first = "", ...more] = rest;
  if (first === "plan") return ["--plan", ...more];
  return first.startsWith("/") ? ["--plan", ...rest] : rest;
}

/** Corrects a misspelled subcommand. `migrate end` is never suggested, because it makes rollback impossible. */
function suggestSubcommand(
  command: string,
  [word = "", ...more]: readonly string[],
  subcommands: readonly Command[],
): CommandLine[] {
  const names = subcommands.map((each) => each.name());
  const near = names.includes(word) ? undefined : nearestWord(word.toLowerCase(), names);
  return near === undefined || near === "end" ? [] : [[command, near, ...more]];
}

/** In psql, -c introduces a statement. Before `--`, quorate reads it as the configuration file. */
function suggestPsql(words: readonly string[], names: KnownNames): CommandLine[] {
  // Without these options, the statement would run as another user, or in another database.
  if (words.some((word) => /^(-[Ud]|--(user|database|dbname|local|restored|prefer-standby))/.test(word))) return [];
  const at = words.findIndex((word) => word === "-c" || word === "--command");
  const statement = at === -1 ? "" : (words[at + 1] ?? "");
  // If the node were dropped, a statement intended for a standby would run on the primary.
  const node = words.map((word) => nodeOf(word.replace(/^--node=/, ""), names)).find((id) => names.nodes.includes(id));
  if (node === undefined && words.some((word) => word.startsWith("--node"))) return [];
  const where = node === undefined ? [] : ["--node", node];
  return [["psql", ...where, ...(/\s/.test(statement) ? ["--", "-c", statement] : [])]];
}

function matchCommand(words: readonly string[], program: Command) {
  const bare = (word = "") => word.replace(/^-+/, "").toLowerCase();
  const name = subcommand(program, bare(words[0]))?.name();
  const [first, second] = [name ?? bare(words[0]), bare(words[1])];
  if (first === "") return null;
  for (const length of [2, 1]) {
    const typed = length === 2 ? `${first} ${second}` : first;
    const phrase = PHRASES.find(([variants]) => variants.split("|").includes(typed));
    if (phrase !== undefined) return { command: phrase[1], rest: words.slice(length) };
  }
  return name === undefined ? null : { command: first, rest: words.slice(1) };
}

/** The parsed arguments after the command name. */
interface ParsedArguments {
  /** Translated to Quorate's option names, with their values. */
  readonly options: string[];
  readonly nodes: string[];
  to: string | null;
  watches: boolean;
  /** The cluster name was given as an argument. */
  namesCluster: boolean;
  /** An argument was not recognized. */
  unrecognized: boolean;
}

type OptionTable = ReadonlyMap<string, boolean>;

function parseArguments(rest: readonly string[], known: OptionTable, names: KnownNames): ParsedArguments {
  const parsed: ParsedArguments = {
    options: [],
    nodes: [],
    to: null,
    watches: false,
    namesCluster: false,
    unrecognized: false,
  };
  const words = [...rest];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word.startsWith("-")) parseOption(parsed, word, () => words.shift(), known, names);
    else parseWord(parsed, word, known, names);
  }
  return parsed;
}

function parseWord(parsed: ParsedArguments, word: string, known: OptionTable, names: KnownNames): void {
  const [node, option] = [nodeOf(word, names), BARE_OPTIONS.get(word) ?? ""];
  if (names.nodes.includes(node)) parsed.nodes.push(node);
  else if (word === names.cluster) parsed.namesCluster = true;
  else if (known.has(option)) parsed.options.push(`--${option}`);
  else parsed.unrecognized = true;
}

function parseOption(
  parsed: ParsedArguments,
  word: string,
  next: () => string | undefined,
  known: OptionTable,
  names: KnownNames,
): void {
  const [, name = "", inlineValue] = /^-+([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  const long = name.toLowerCase();
  const value = () => {
    const given = inlineValue ?? next();
    if (given === undefined) parsed.unrecognized = true;
    return nodeOf(given ?? "", names);
  };
  // Short options such as -U are case-sensitive.
  const option = name.length === 1 && known.has(name) ? name : optionFor(long, known);
  if (option !== undefined)
    parsed.options.push(`${option.length === 1 ? "-" : "--"}${option}`, ...(known.get(option) ? [value()] : []));
  else if (long === "w" || long === "watch") parsed.watches = true;
  else if (NEW_LEADER_OPTIONS.has(long)) parsed.to = value();
  else if (CURRENT_LEADER_OPTIONS.has(long)) value();
  else if (!IGNORED_OPTIONS.has(long)) parsed.unrecognized = true;
}

function optionFor(long: string, known: OptionTable): string | undefined {
  const longs = [...known.keys()].filter((name) => name.length > 1);
  const isForeignOption = [NEW_LEADER_OPTIONS, CURRENT_LEADER_OPTIONS, IGNORED_OPTIONS].some((words) =>
    words.has(long),
  );
  const near = isForeignOption || long.length === 1 ? undefined : nearestWord(long, longs);
  return [long, RENAMED.get(long), near].find((name) => name !== undefined && name !== "force" && known.has(name));
}

function nodeOf(word: string, { nodes }: KnownNames): string {
  return nodes.find((node) => node.toLowerCase() === word.toLowerCase()) ?? word;
}

const visible = (command: Command | undefined) => command?.createHelp().visibleCommands(command) ?? [];

const subcommand = (parent: Command | undefined, word: string) =>
  visible(parent).find((each) => each.name() === word || each.aliases().includes(word));

/** Looks up options in the registered commands. */
function optionLookup(program: Command): KnownOptions {
  return (path) => {
    let command: Command | undefined = program;
    for (const word of path.split(" ")) command = subcommand(command, word);
    if (command === undefined) return null;
    const flags = command.options.flatMap(({ short, long, required, optional }) =>
      [short, long].flatMap((flag) => (flag == null ? [] : [[flag.replace(/^-+/, ""), required || optional] as const])),
    );
    return new Map(flags);
  };
}
