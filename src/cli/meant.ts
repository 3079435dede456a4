/** The whole command that a person meant who typed one of another system, or put its words in another order. */

import type { Command } from "commander";
import { nearestWord } from "../core/nearest_word.js";
import { shellWord } from "../core/shell_word.js";

/** What this knows of the cluster; without a configuration, nothing. */
export interface KnownNames {
  readonly cluster: string | null;
  readonly nodes: readonly string[];
}

/** The options of a command without their dashes, each with whether it takes a value; null: there is no such command. */
type KnownOptions = (command: string) => ReadonlyMap<string, boolean> | null;

/** Words of Patroni, repmgr, pg_auto_failover, Kubernetes, systemd and psql. NODE is the node that was named, if any. */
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
/** How others name the node that is to lead, and the one that leads now. */
const TO = new Set(["candidate", "target", "new-leader", "new-primary", "master-candidate"]);
const FROM = new Set(["master", "leader", "primary", "from", "current-leader"]);
const TAKES_NODE = new Set(["restart", "reinit", "remove", "join", "maintenance"]);
const HANDS_OVER = new Set(["switchover", "failover"]);

/** Null if nothing better is known than what was typed. */
export function meantBy(argv: readonly string[], names: KnownNames, program: Command): string | null {
  const optionsOf = optionsIn(program);
  const words = argv[0] === "quorate" ? argv.slice(1) : [...argv];
  const found = commandIn(words, optionsOf);
  if (found === null) return null;
  const { command, rest } = found;
  if (rest.includes("help")) return `quorate ${command} --help`;
  const below = visible(program).find((each) => each.name() === command)?.commands ?? [];
  if (below.length > 0 && /^\w/.test(rest[0] ?? "")) return meantBelow(command, rest, below);
  const known = optionsOf(command.replace(/ (NODE|--).*/, "")) ?? new Map<string, boolean>();
  const { options, plain, to, watches } = sorted(rest, known);
  if (command === "psql") return `quorate psql${statementIn(rest)}`;
  if (command === "status" && watches) return "quorate watch";
  const nodes = plain.filter((word) => word !== names.cluster).map((word) => nodeOf(word, names));
  const named = names.nodes.length === 0 ? nodes.slice(-1) : nodes.filter((word) => names.nodes.includes(word));
  const more = options.map((word) => nodeOf(word, names));
  const say = (...parts: readonly string[]) =>
    ["quorate", ...parts, ...more.map(shellWord)].filter((word) => word !== "").join(" ");
  if (command.includes("NODE")) return say(command.replace("NODE", named[0] ?? "NODE"));
  if (HANDS_OVER.has(command)) {
    const next = to === null ? named.at(-1) : nodeOf(to, names);
    return say(command, next === undefined || more.includes("--to") ? "" : `--to ${next}`);
  }
  if (!TAKES_NODE.has(command)) return say(command);
  // What takes a node or its data away is named for one node alone.
  const each = command === "restart" ? named : named.slice(-1);
  // Without the name of a node that is not there, the command would mean the one of this host.
  if (each.length === 0) return plain.length === 0 ? say(command) : null;
  return each.map((node) => say(command, node)).join(" && ");
}

/** The line with its second word mended. `move end` is never guessed: the way back would be gone. */
function meantBelow(
  command: string,
  [word = "", ...more]: readonly string[],
  below: readonly Command[],
): string | null {
  const names = below.map((each) => each.name());
  const near = names.includes(word) ? undefined : nearestWord(word.toLowerCase(), names);
  return near === undefined || near === "end" ? null : ["quorate", command, near, ...more.map(shellWord)].join(" ");
}

/** With psql, -c begins a statement; here it names the configuration, as long as it stands before `--`. */
function statementIn(rest: readonly string[]): string {
  const at = rest.findIndex((word) => word === "-c" || word === "--command");
  const statement = at === -1 ? "" : (rest[at + 1] ?? "");
  return /\s/.test(statement) ? ` -- -c ${shellWord(statement)}` : "";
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

function sorted(rest: readonly string[], known: ReadonlyMap<string, boolean>) {
  const [options, plain]: [string[], string[]] = [[], []];
  let to: string | null = null;
  let watches = false;
  for (let i = 0; i < rest.length; i++) {
    const word = rest[i] ?? "";
    if (!word.startsWith("-")) {
      plain.push(word);
      continue;
    }
    const [name = "", written] = word.replace(/^-+/, "").split("=");
    const value = () => written ?? rest[++i] ?? "";
    const long = name.toLowerCase();
    // With patronictl this asks no question. Here it ends transactions.
    if (long === "force") continue;
    if (long === "w" || long === "watch") watches = true;
    else if (TO.has(long)) to = value();
    else if (FROM.has(long)) value();
    else if (known.has(long))
      options.push(`${long.length === 1 ? "-" : "--"}${long}`, ...(known.get(long) ? [value()] : []));
  }
  return { options, plain, to, watches };
}

function nodeOf(word: string, { nodes }: KnownNames): string {
  return nodes.find((node) => node.toLowerCase() === word.toLowerCase()) ?? word;
}

const visible = (command: Command | undefined) => command?.createHelp().visibleCommands(command) ?? [];

/** The options as the program itself has them. */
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
