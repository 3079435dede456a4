/** Logs in to the servers whose sidecars are unreachable, since PostgreSQL outlives its sidecar. */

import { lookUp } from "../../../../core/lookup.js";
import { isFresh } from "../../../../core/view/peers.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { hasData } from "../../../../postgres/data_directory/data_dir.js";
import { identifyPrimary } from "../../../../postgres/monitoring/primary_probe.js";
import type { ServerAddress } from "../../../../postgres/session/server_address.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";

/** Shorter than a command waits for the status of a lost host, so that the two overlap. */
const LOGIN_MS = 2_000;

export type AddressResolver = (node: string) => ServerAddress | null;

/** The nodes on which a primary of this node's database accepts a login. */
export async function findRunningPrimaries(context: NodeContext, addressOf: AddressResolver): Promise<string[]> {
  const { config, node, environment, core, log } = context;
  const { state } = core.loop;
  const silent = config.nodes.filter(
    ({ id, witness }) => id !== node.id && !witness && !isFresh(state, lookUp(state.volatile.peers, id)),
  );
  const password = environment.credentials.current()?.replicationPassword;
  if (silent.length === 0 || password === undefined) return [];
  const own = state.durable.systemIdentifier ?? (await identifierOfData(environment.dataDir));
  const probe = async ({ id }: { readonly id: string }) => {
    const address = addressOf(id);
    const login = { user: node.postgres.replication.user, password };
    const found = await (address && identifyPrimary(address, login, LOGIN_MS))?.catch((err: unknown) => {
      log.logger.debug({ err }, `could not log in to PostgreSQL on ${id}`);
      return null;
    });
    return found != null && String(found) === own ? [id] : [];
  };
  return (await Promise.all(silent.map(probe))).flat();
}

async function identifierOfData(dataDir: string): Promise<string | null> {
  return (await hasData(dataDir)) ? String((await readControlData(dataDir)).systemIdentifier) : null;
}
