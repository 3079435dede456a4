/** Suggests a complete command line for a mistyped command, or for a command of another tool such as patronictl. */

import type { Command } from "commander";
import { nearestWord } from "../../core/nearest_word.js";
import { shellWord } from "../../platform/shell_word.js";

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
  ["config show|config get|show-config|show settings", "config check --details"],
  ["diff|config-diff", "config diff"],
  ["tls-init|tls create|tls generate", "tls init"],
  ["config validate|config test|validate|lint", "config check"],
  ["config edit|config set|edit-config|apply|daemon-reload|try-restart", "reload --all"],
  ["query|exec|connect|sql|\\l|\\conninfo|\\d", "psql"],
  ["top|monitor", "watch"],
  ["list|ls|ps", "status"],
  ["move rollback|move revert|move undo", "move back"],
  ["move cutover|move switchover|move promote", "move switch"],
  ["move stat|move progress|move show", "move status"],
  ["v", "version"],
];
/** Options of other tools that name the new leader (`TO`) and the current leader (`FROM`). */
const TO = new Set(["candidate", "target", "new-leader", "new-primary", "master-candidate"]);
const FROM = new Set(["master", "leader", "primary", "from", "current-leader"]);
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
const LEFT_OUT = new Set(["force", "wait"]);
const TAKES_NODE = new Set(["restart", "reload", "reinit", "remove", "join", "maintenance", "leave", "give-up"]);
const NODE_BY_OPTION = new Set(["run", "password", "history"]);
const HANDS_OVER = new Set(["switchover", "failover"]);
/**
 * Read-only commands. Only these are suggested despite an unrecognized argument, which could be a misspelled
 * `--dry-run`.
 */
const ONLY_LOOKS = new Set([
  ...["status", "watch", "history", "explain", "uri", "version"],
  ...["config check", "config check --details", "config diff"],
]);
/** Options that are often typed without dashes. */
const WORD_FOR = new Map([
  ["all", "all"],
  ["pending", "pending"],
  ...["end", "off", "stop", "disable"].map((word) => [word, "end"] as const),
]);

/** Returns the corrected command line, or null if there is no suggestion. */
export function meantBy(argv: readonly string[], names: KnownNames, program: Command): string | null {
  const optionsOf = optionsIn(program);
  const words = argv[0] === "quorate" ? argv.slice(1) : [...argv];
  const found = commandIn(words, optionsOf);
  if (found === null) return null;
  const { command, rest } = found;
  if (rest.includes("help")) return `quorate ${command} --help`;
  if (command === "psql") return meantOfPsql(words, names);
  const below = visible(program).find((each) => each.name() === command)?.commands ?? [];
  if (below.length > 0 && /^\w/.test(rest[0] ?? "")) return meantBelow(command, rest, below);
  const known = optionsOf(command.replace(/ (NODE|--).*/, "")) ?? new Map<string, boolean>();
  const typed = sorted(command === "adopt" ? withPlan(rest) : rest, known, names);
  if (command === "status" && typed.watches) return "quorate watch";
  if (typed.strange && !ONLY_LOOKS.has(command)) return null;
  const options = typed.options.map(shellWord);
  const lines = linesOf(command, typed, known.has("all"));
  return lines?.map((line) => ["quorate", line, ...options].join(" ")).join(" && ") ?? null;
}

/** Returns the commands with their nodes but without options, or null if a given node cannot be passed to them. */
function linesOf(command: string, { nodes, to, options, ofCluster }: Typed, hasAll: boolean): readonly string[] | null {
  const named = nodes.map(shellWord);
  const last = named.at(-1);
  if (command.includes("NODE")) return [command.replace("NODE", named[0] ?? "NODE")];
  if (HANDS_OVER.has(command)) {
    const next = to === null ? last : shellWord(to);
    return [next === undefined || options.includes("--to") ? command : `${command} --to ${next}`];
  }
  if (last === undefined) {
    if (!TAKES_NODE.has(command)) return [command];
    // Without a node, the command applies to the local node, whereas patronictl applies it to all nodes.
    if (ofCluster && !options.includes("--all")) return hasAll ? [`${command} --all`] : null;
    // For `remove`, --node selects a certificate and not the node to remove.
    return command === "remove" ? null : [command];
  }
  if (hasAll && TAKES_NODE.has(command)) return named.map((node) => `${command} ${node}`);
  if (command === "give-up") return [[command, ...named].join(" ")];
  // Suggest a destructive command for one node only.
  if (TAKES_NODE.has(command)) return [`${command} ${last}`];
  if (NODE_BY_OPTION.has(command)) return [`${command} --node ${last}`];
  return ONLY_LOOKS.has(command) ? [command] : null;
}

/** Rewrites `adopt DIRECTORY` and `adopt plan DIRECTORY`, because only --plan takes a directory. */
function withPlan(rest: readonly string[]): readonly string[] {
  const [first = "", ...more] = rest;
  if (first === "plan") return ["--plan", ...more];
  return first.startsWith("/") ? ["--plan", ...rest] : rest;
}

/** Corrects a misspelled subcommand. `move end` is never suggested, because it makes rollback impossible. */
function meantBelow(
  command: string,
  [word = "", ...more]: readonly string[],
  below: readonly Command[],
): string | null {
  const names = below.map((each) => each.name());
  const near = names.includes(word) ? undefined : nearestWord(word.toLowerCase(), names);
  return near === undefined || near === "end" ? null : ["quorate", command, near, ...more.map(shellWord)].join(" ");
}

/** In psql, -c introduces a statement. Before `--`, quorate reads it as the configuration file. */
function meantOfPsql(words: readonly string[], names: KnownNames): string | null {
  const at = words.findIndex((word) => word === "-c" || word === "--command");
  const statement = at === -1 ? "" : (words[at + 1] ?? "");
  // If the node were dropped, a statement intended for a standby would run on the primary.
  const node = words.map((word) => nodeOf(word.replace(/^--node=/, ""), names)).find((id) => names.nodes.includes(id));
  if (node === undefined && words.some((word) => word.startsWith("--node"))) return null;
  const where = node === undefined ? "" : ` --node ${node}`;
  return `quorate psql${where}${/\s/.test(statement) ? ` -- -c ${shellWord(statement)}` : ""}`;
}

function commandIn(words: readonly string[], optionsOf: KnownOptions) {
  const bare = (word = "") => word.replace(/^-+/, "").toLowerCase();
  const [first, second] = [bare(words[0]), bare(words[1])];
  if (first === "") return null;
  for (const length of [2, 1]) {
    const typed = length === 2 ? `${first} ${second}` : first;
    const phrase = PHRASES.find(([alike]) => alike.split("|").includes(typed));
    if (phrase !== undefined) return { command: phrase[1], rest: words.slice(length) };
  }
  return optionsOf(first) === null ? null : { command: first, rest: words.slice(1) };
}

/** The parsed arguments after the command name. */
interface Typed {
  /** Translated to Quorate's option names, with their values. */
  readonly options: string[];
  readonly nodes: string[];
  to: string | null;
  watches: boolean;
  /** The cluster name was given as an argument. */
  ofCluster: boolean;
  /** An argument was not recognized. */
  strange: boolean;
}

type Known = ReadonlyMap<string, boolean>;

function sorted(rest: readonly string[], known: Known, names: KnownNames): Typed {
  const typed: Typed = { options: [], nodes: [], to: null, watches: false, ofCluster: false, strange: false };
  const words = [...rest];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word.startsWith("-")) takeOption(typed, word, () => words.shift(), known, names);
    else takeWord(typed, word, known, names);
  }
  return typed;
}

function takeWord(typed: Typed, word: string, known: Known, names: KnownNames): void {
  const [node, option] = [nodeOf(word, names), WORD_FOR.get(word) ?? ""];
  if (names.nodes.includes(node)) typed.nodes.push(node);
  else if (word === names.cluster) typed.ofCluster = true;
  else if (known.has(option)) typed.options.push(`--${option}`);
  else typed.strange = true;
}

function takeOption(typed: Typed, word: string, next: () => string | undefined, known: Known, names: KnownNames): void {
  const [, name = "", written] = /^-+([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  const long = name.toLowerCase();
  const value = () => {
    const given = written ?? next();
    if (given === undefined) typed.strange = true;
    return nodeOf(given ?? "", names);
  };
  const own = optionFor(long, known);
  if (own !== undefined)
    typed.options.push(`${own.length === 1 ? "-" : "--"}${own}`, ...(known.get(own) ? [value()] : []));
  else if (long === "w" || long === "watch") typed.watches = true;
  else if (TO.has(long)) typed.to = value();
  else if (FROM.has(long)) value();
  else if (!LEFT_OUT.has(long)) typed.strange = true;
}

function optionFor(long: string, known: Known): string | undefined {
  const longs = [...known.keys()].filter((name) => name.length > 1);
  const isOfOthers = [TO, FROM, LEFT_OUT].some((words) => words.has(long));
  const near = isOfOthers || long.length === 1 ? undefined : nearestWord(long, longs);
  return [long, RENAMED.get(long), near].find((name) => name !== undefined && name !== "force" && known.has(name));
}

function nodeOf(word: string, { nodes }: KnownNames): string {
  return nodes.find((node) => node.toLowerCase() === word.toLowerCase()) ?? word;
}

const visible = (command: Command | undefined) => command?.createHelp().visibleCommands(command) ?? [];

/** Looks up options in the registered commands. */
function optionsIn(program: Command): KnownOptions {
  return (path) => {
    let command: Command | undefined = program;
    for (const word of path.split(" "))
      command = visible(command).find((each) => each.name() === word || each.aliases().includes(word));
    if (command === undefined) return null;
    const flags = command.options.flatMap(({ short, long, required, optional }) =>
      [short, long].flatMap((flag) => (flag == null ? [] : [[flag.replace(/^-+/, ""), required || optional] as const])),
    );
    return new Map(flags);
  };
}
