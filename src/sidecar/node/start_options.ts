import type { NodeConfig, PostgresConfig } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import type { SafeStartOptions } from "../../postgres/server/start_options.js";
import { repositoriesOf, withArchiving } from "./repositories.js";

/** A server without SQL may be idle until WAL arrives. `HangDetector` ends a hung start that anything waits for. */
const REDO_DEADLINE_MS = 24 * 3_600_000;

interface StartEnvironment
  extends Pick<SafeStartOptions, "user" | "dataDir" | "stateDir" | "warn" | "nodeCertificate" | "applyDelayMs"> {
  readonly binaries: () => SafeStartOptions["binaries"];
  /** The node's configuration under the current cluster-wide settings, or null if there are none. */
  readonly effective?: () => PostgresConfig | null;
}

/** Derives the PostgreSQL start options from the node's configuration. */
export function buildStartOptions(
  node: NodeConfig,
  { binaries, user, dataDir, stateDir, warn, nodeCertificate, applyDelayMs, effective = () => null }: StartEnvironment,
): SafeStartOptions {
  const { port } = node.postgres;
  const repositories = repositoriesOf(node, user);
  const settingsOf = withArchiving(repositories.archiver);
  /** The options that cluster-wide settings change while the sidecar runs. */
  const changeableOptions = ({ superuser, replication, hba, settings }: PostgresConfig) => ({
    hba: { superuser: superuser.user, replicationUser: replication.user, userLines: hba },
    userSettings: settingsOf(settings),
  });
  const current = () => changeableOptions(effective() ?? node.postgres);
  return {
    // A getter, because a clone can bring data of another major version.
    get binaries() {
      return binaries();
    },
    user,
    dataDir,
    stateDir,
    ...(warn === undefined ? {} : { warn }),
    port,
    listenAddresses: isLoopback(node.host) ? [node.host] : ["*"],
    get hba() {
      return current().hba;
    },
    get userSettings() {
      return current().userSettings;
    },
    get fromFile() {
      return effective() === null ? undefined : changeableOptions(node.postgres);
    },
    get ident() {
      return (effective() ?? node.postgres).ident;
    },
    socketDirs: node.postgres.socket_dirs,
    ...repositories,
    nodeCertificate,
    applyDelayMs,
    slotWalKeepKb: node.rejoin.keep_wal_kb,
    deadlineMs: REDO_DEADLINE_MS,
  };
}
