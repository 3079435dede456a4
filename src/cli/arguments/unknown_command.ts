/** Advice for unknown commands. */

import type { Command } from "commander";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { nearestWord } from "../../core/nearest_word.js";
import { inKubernetes } from "../../platform/deployment.js";

const SWITCHOVER =
  "quorate switchover --to NODE performs a planned switchover; quorate failover replaces a failed leader";
const STATUS = "quorate status shows the leader and the state of each node";
const WATCH = "quorate watch shows the status continuously";
const history = () =>
  `quorate history lists leader changes and their causes; ${inKubernetes() ? "kubectl logs POD" : "journalctl -u quorate"} shows the sidecar log`;
const RELOAD =
  "quorate reload --all applies each host's configuration file; quorate restart " +
  "--all --pending then applies parameters that require a restart";
const join = () =>
  inKubernetes() ? "helm upgrade with a higher `replicas` adds nodes" : "quorate join NODE adds a node to the cluster";
const start = () =>
  inKubernetes()
    ? "Kubernetes starts the pods; kubectl get pods shows their state"
    : "systemctl start quorate starts the sidecar and PostgreSQL on this host; quorate run starts them in the " +
      "foreground";
const stop = () =>
  inKubernetes()
    ? "kubectl delete pod NODE restarts a node, and helm uninstall stops the cluster"
    : "systemctl stop quorate stops the sidecar and PostgreSQL on this host: see docs/operations/maintenance.md#stop-a-node";
const config = () =>
  inKubernetes()
    ? "change the chart's values, and run helm upgrade"
    : "quorate config set, edit and apply change the PostgreSQL settings of all nodes; quorate config show prints them";
const PSQL = "quorate psql opens psql on the primary; quorate uri prints the connection string";
const CANCEL = "quorate cancel cancels a pending request";

/** Advice by keyword, for commands known from other tools. No entry suggests a destructive command. */
const adviceByKeyword = (): readonly (readonly [string, string])[] => [
  ["promote lead leader elect takeover transfer failback", SWITCHOVER],
  [
    "reinitialize rebuild resync",
    "to reinitialize a node, which deletes its data, see docs/operations/nodes.md#reinitialize-a-node",
  ],
  ["list ls show topology members nodes node cluster info ps state health", STATUS],
  ["monitor top follow tail", WATCH],
  ["log logs events audit", history()],
  ["refresh sync rehash sighup", RELOAD],
  ["add register attach clone", join()],
  ["start up boot", start()],
  [
    "bootstrap create install",
    inKubernetes()
      ? "helm install creates a cluster"
      : "quorate init prepares a new cluster, and quorate setup starts it on each host",
  ],
  ["stop down shutdown halt kill", stop()],
  ["edit edit-config show-config set get settings apply", config()],
  ["validate check lint", "quorate config check validates the configuration file"],
  ["dsn query sql connect url", PSQL],
  ["flush abort undo", CANCEL],
  ["freeze disable", "quorate pause disables automatic failover; quorate resume enables it again"],
  ["unpause continue unfreeze enable", "quorate resume enables automatic failover again"],
  [
    "why diagnose doctor reason",
    "quorate explain shows why writes are blocked, and which failures the cluster tolerates",
  ],
  ["support bundle sos sosreport diagnostics", "quorate support-bundle creates a support bundle"],
  ["bounce reboot", "quorate restart NODE restarts PostgreSQL on one node"],
  [
    "cert certs certificate certificates",
    inKubernetes() ? "kubectl get secrets lists the certificates" : "quorate tls init creates TLS certificates",
  ],
  ["dump backups", "quorate backup now takes a base backup, and pg_dump works on any node"],
];

/** Never suggested, however similar the input is, because they remove a node or its data. */
const NEVER_SUGGESTED = new Set(["remove", "reinit", "uninstall"]);

/** Handles the event that commander emits for an unknown command. */
export function handleUnknownCommands(program: Command): void {
  program.on("command:*", ([typed = ""]: readonly string[]) => {
    const advice = adviceFor(typed, program.createHelp().visibleCommands(program));
    throw new CommandFailed(
      EXIT.usage,
      "unknown_command",
      `error: unknown command '${typed}'\n${advice === null ? "" : `${advice}\n`}(quorate --help lists the commands and examples)`,
    );
  });
}

function adviceFor(typed: string, commands: readonly Command[]): string | null {
  const word = typed.toLowerCase();
  const lookUp = (keyword: string | undefined) =>
    adviceByKeyword().find(([words]) => words.split(" ").includes(keyword ?? ""))?.[1];
  const exactMatch = lookUp(word);
  if (exactMatch !== undefined) return exactMatch;
  const spellings = (command: Command) => [command.name(), ...command.aliases()];
  const nearest = nearestWord(word, commands.flatMap(spellings)) ?? "";
  const near = commands.find((command) => spellings(command).includes(nearest))?.name();
  if (near !== undefined) return NEVER_SUGGESTED.has(near) ? null : `(Did you mean ${near}?)`;
  return (
    lookUp(
      nearestWord(
        word,
        adviceByKeyword().flatMap(([words]) => words.split(" ")),
      ),
    ) ?? null
  );
}
