/** What to type instead of a command that does not exist. */

import type { Command } from "commander";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { nearestWord } from "../../core/nearest_word.js";
import type { CliContext } from "../context.js";

const SWITCHOVER =
  "quorate switchover --to NODE lets another node lead; quorate failover replaces a leader that is broken";
const STATUS = "quorate status shows the leader and each node";
const WATCH = "quorate watch shows the status live";
const HISTORY = "quorate history tells who led when and why; the log of a sidecar is in journalctl -u quorate";
const RELOAD =
  "quorate reload --all puts the changed file of each host in force, and leaves Postgres running; then quorate restart --all --pending, if a setting needs it";
const JOIN = "quorate join NODE makes a node a member";
const START =
  "systemctl start quorate starts the sidecar of this host, and with it Postgres; quorate run does so in this terminal";
const STOP =
  "quorate has no command for that: docs/operations/nodes.md#reinitialize-a-node says how to stop a sidecar or a node";
const CONFIG = "the configuration is one file: edit it, then quorate config check";
const PSQL = "quorate psql opens psql on the leader; quorate uri prints the address for clients";
const CANCEL = "quorate cancel takes back an order that waits";

/** The words of other systems and of habit, by what they mean here. None leads to a command that takes a node away. */
const MEANT: readonly (readonly [string, string])[] = [
  ["promote lead leader elect takeover move transfer failback", SWITCHOVER],
  [
    "reinitialize rebuild resync",
    "docs/operations/nodes.md#reinitialize-a-node says how to rebuild a node, and what that removes",
  ],
  ["list ls show topology members nodes node cluster info ps state health", STATUS],
  ["monitor top follow tail", WATCH],
  ["log logs events audit", HISTORY],
  ["refresh apply sync rehash sighup", RELOAD],
  ["add register attach clone", JOIN],
  ["start up boot bootstrap create", START],
  ["stop down shutdown halt kill", STOP],
  ["edit edit-config show-config set get settings validate check lint", CONFIG],
  ["dsn query sql connect url", PSQL],
  ["flush abort undo", CANCEL],
  ["freeze disable", "quorate pause stops automatic elections, quorate resume allows them again"],
  ["unpause continue unfreeze enable", "quorate resume allows automatic elections again"],
  ["why diagnose doctor reason", "quorate explain says why writes wait, and who may fail next"],
  ["support bundle sos sosreport diagnostics", "quorate report writes one archive for the person who helps"],
  ["bounce reboot", "quorate restart NODE restarts the Postgres of one node"],
  ["cert certs certificate certificates", "quorate tls init makes certificates"],
  ["backup restore dump", "Postgres' own tools make backups of any node: docs/operations/backup.md"],
];

/** Never suggested, however close the word is: a node, or its data, is gone before the person notices. */
const UNSAID = new Set(["remove", "reinit", "leave"]);

/** Commands are looked up by commander, which asks here for those that it does not find. */
export function explainUnknownCommands(program: Command): void {
  program.on("command:*", ([typed = ""]: readonly string[]) => {
    const advice = adviceFor(
      typed,
      program
        .createHelp()
        .visibleCommands(program)
        .map((command) => command.name()),
    );
    throw new CommandFailed(
      EXIT.usage,
      "unknown_command",
      `error: unknown command '${typed}'\n${advice === null ? "" : `${advice}\n`}(quorate --help lists the commands and examples)`,
    );
  });
}

export function adviceFor(typed: string, commands: readonly string[]): string | null {
  const word = typed.toLowerCase();
  const meant = (said: string | undefined) => MEANT.find(([words]) => words.split(" ").includes(said ?? ""))?.[1];
  const exactly = meant(word);
  if (exactly !== undefined) return exactly;
  const near = nearestWord(word, commands);
  if (near !== undefined) return UNSAID.has(near) ? null : `(Did you mean ${near}?)`;
  return (
    meant(
      nearestWord(
        word,
        MEANT.flatMap(([words]) => words.split(" ")),
      ),
    ) ?? null
  );
}

/** Commands that a later version will have, each with what to do until then: better advice than "unknown command". */
const LATER: Readonly<Record<string, string>> = {
  init: "`quorate run` on every node founds the cluster once all of them run",
};

export function registerNotYet(program: Command, _context: CliContext): void {
  for (const [verb, instead] of Object.entries(LATER)) {
    program
      .command(verb, { hidden: true })
      .argument("[anything...]")
      .allowUnknownOption()
      .helpOption(false)
      .action(() => {
        throw new CommandFailed(
          EXIT.usage,
          "not_implemented",
          `quorate ${verb} is not in this version yet; ${instead}`,
        );
      });
  }
}
