import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type ClusterConfig, type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import { Failure } from "../../core/failure.js";
import type { Durable } from "../../core/state/durable.js";
import { initialDurable, LOCATION_SUPERSEDED } from "../../core/state/durable.js";
import { ACCEPT_LOST_WAL } from "../../core/view/lost_wal.js";
import { ONLY_COPY } from "../../core/view/relocation.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { realDataDir } from "../../postgres/data_directory/data_dir.js";
import { pidFilePath } from "../../postgres/watchdog_files/pid_file.js";
import { directoryIdentity } from "../state_files/directory_identity.js";
import { durableCodec } from "../state_files/durable_codec.js";
import { dropImpossiblePromise } from "../state_files/migrate.js";
import type { Reserve } from "../state_files/reserve.js";
import { RENAMED_MARKER, StateFile } from "../state_files/state_file.js";
import { setCorruptStateAside } from "./damaged_witness.js";

const IDENTITY_BYTES = 8;

/** Generates a random ID for an incarnation or a sidecar start. */
export function newIdentity(): string {
  return randomBytes(IDENTITY_BYTES).toString("hex");
}

/** Reads the state file. Without one, the node is new: it generates its incarnation and writes its first state file. */
export async function openState(config: ClusterConfig, node: NodeConfig, directory: string, reserve: Reserve) {
  const onlyCopyMarker = join(directory, ONLY_COPY);
  const { cluster } = config;
  const file = new StateFile<Durable>({ directory, cluster, node: node.id, codec: durableCodec });
  const write = (durable: Durable) =>
    reserve.retryOnDiskFull(() =>
      file.write(
        {
          cluster,
          node: node.id,
          incarnation: durable.incarnation,
          system_identifier: durable.systemIdentifier === null ? null : BigInt(durable.systemIdentifier),
        },
        durable,
      ),
    );
  if (node.witness) await reserve.retryOnDiskFull(() => setCorruptStateAside(node, directory));
  const read = await file.read();
  if (read.kind === "refused") throw new Failure(read.refusal.code, read.refusal.message);
  const location = await directoryIdentity(directory);
  const stored =
    read.kind === "ok" ? dropImpossiblePromise(read.value) : initialDurable(cluster, node.id, newIdentity());
  // On the same host, the copied file would make this sidecar end the watchdog of the original's server.
  if (isNewCopy(stored, location)) await rm(pidFilePath(directory), { force: true });
  const acceptsLocation = existsSync(onlyCopyMarker) || stored.location === undefined || !stored.hadData;
  const durable = { ...stored, cluster, ...(acceptsLocation && location !== undefined ? { location } : {}) };
  if (stored.hadData && stored.location !== undefined && durable.location !== stored.location) durable.copied = true;
  const endsCondition = existsSync(onlyCopyMarker) && stored.conditionalVote === true;
  if (endsCondition) durable.conditionalVote = undefined;
  const lostWalMarker = join(directory, ACCEPT_LOST_WAL);
  const acceptsLoss = existsSync(lostWalMarker) && stored.lostWal !== undefined;
  if (acceptsLoss) durable.nonVoter = false;
  const hasChanged = acceptsLoss || endsCondition || durable.location !== stored.location || stored.cluster !== cluster;
  if (read.kind !== "ok" || hasChanged) await write(durable);
  // An operator's marker file applies only once.
  for (const marker of [onlyCopyMarker, lostWalMarker, join(directory, RENAMED_MARKER)].filter((path) =>
    existsSync(path),
  )) {
    await rm(marker, { force: true });
    await syncDirectory(directory);
  }
  const persist = (next: Durable, done: (error: Error | null) => void) => {
    write(next).then(
      () => done(null),
      (error: unknown) => done(error instanceof Error ? error : new Error(String(error))),
    );
  };
  return { durable, persist, location, close: () => file.close() };
}

/** Whether no sidecar has run in this location yet. */
function isNewCopy({ location: recorded, moved }: Durable, location: string | undefined): boolean {
  if (location === undefined || recorded === undefined || recorded === LOCATION_SUPERSEDED) return false;
  return recorded !== location && moved?.location !== location;
}

/** Resolves the PostgreSQL data directory of this node. */
export async function findDataDir(node: NodeConfig): Promise<string> {
  return realDataDir(postgresDirOf(node)).catch((error: Error) => {
    throw new Failure("start_refused", error.message);
  });
}
