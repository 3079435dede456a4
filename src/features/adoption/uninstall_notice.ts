/**
 * Stores that the last leader has become a standalone primary. It no longer takes part in the protocol, so nothing would
 * fence it if the remaining nodes elected another.
 */

import { join } from "node:path";
import * as z from "zod";
import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import type { State } from "../../core/state/state.js";
import { isFresh } from "../../core/view/peers.js";
import { readIntactJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { UNINSTALL_RPC } from "./schema.js";

/** `pause` is the number of the pause during which the notice arrived. */
const noticeShape = UNINSTALL_RPC.request.extend({ pause: z.number() });

type Notice = z.infer<typeof noticeShape>;

export async function uninstallNoticeService({ environment, core, log }: NodeContext): Promise<Service> {
  const { stateDir, user, durable } = environment;
  const path = join(stateDir, "uninstall.json");
  let notice = await readIntactJsonFile(path, noticeShape).catch((err: unknown): Notice => {
    log.logger.warn({ err }, withHint(`could not read ${path}`, "delete it, unless the leader is being uninstalled"));
    return {
      node: "the last leader",
      incarnation: "",
      term: Number(durable.promise.term),
      pause: durable.pause.number,
    };
  });
  return {
    rpcs: [
      handleRpc(UNINSTALL_RPC, async (request) => {
        const received = { ...request, pause: core.loop.state.durable.pause.number };
        if (!isCurrent(received, core.loop.state)) return { stored: false };
        await writeJsonFile(path, received, { user, checksum: true });
        notice = received;
        return { stored: isCurrent(received, core.loop.state) };
      }),
    ],
    status: () => {
      const { state } = core;
      const applies = notice !== null && state !== null && isCurrent(notice, state) && !hasReturned(notice, state);
      return { uninstalled: applies ? notice?.node : undefined };
    },
  };
}

/** A resume or an election ends the notice permanently, because neither number decreases. */
function isCurrent({ pause, term }: Notice, { durable }: State): boolean {
  return durable.pause.paused && durable.pause.number === pause && durable.promise.term <= BigInt(term);
}

/** The command failed before it changed the node. After the conversion, a sidecar would have a new incarnation. */
function hasReturned({ node, incarnation }: Notice, state: State): boolean {
  const peer = lookUp(state.volatile.peers, node);
  return isFresh(state, peer) && peer.status.incarnation === incarnation;
}
