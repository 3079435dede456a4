/** Wires up a node with PostgreSQL: its adapter, the adoption adapter in front of it, and the fencing watchdog. */

import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { fuseWord } from "../core/sidecar_restart/restart_record.js";
import type { State } from "../core/state/state.js";
import { Fuse } from "../postgres/fuse/fuse.js";
import type { Loop } from "../runtime/loop.js";
import type { Log } from "../telemetry/log.js";
import { adoptedPostgres, leftAlone } from "./adoption.js";
import type { DataGround } from "./ground.js";
import type { LocalNode } from "./local_node.js";
import { holdsOthersData } from "./own_data.js";
import { type Link, localPostgres } from "./postgres.js";
import { mayLeave } from "./shutdown.js";

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly ground: DataGround;
  readonly link: Link;
  readonly log: Log;
}

export async function dataNode(parts: Parts): Promise<LocalNode> {
  const { ground, link, log } = parts;
  const isUnknown = await holdsOthersData(ground);
  const postgres = localPostgres(parts);
  let fuse: Fuse | null = null;
  const lightFuse = async (): Promise<void> => {
    if (link.loop !== null) fuse ??= await startFuse(ground, link, link.loop, log);
  };
  const adopted = await adoptedPostgres({ ...parts, behind: postgres, takenOver: lightFuse }, isUnknown);
  const found = adopted.untouched ? await leftAlone(adopted, isUnknown) : await postgres.inspect();
  return {
    port: adopted,
    found,
    times: postgres.times,
    leadershipLog: () => postgres.leadershipLog(),
    moved: (peer) => postgres.moved(peer),
    lookForOrder: () => adopted.lookForOrder(),
    begin: async (loop) => {
      void postgres.room.start();
      postgres.reach.start();
      if (!hasAdopted(loop)) await postgres.endUnadopted();
      // An unmanaged server must keep running whatever happens to this sidecar.
      if (!adopted.untouched) await lightFuse();
      adopted.start();
    },
    mayStay: async (asked) => {
      await adopted.close();
      if (adopted.untouched) return true;
      const { loop, clock } = link;
      const leaves = asked === "leave" || asked === "reload";
      if (!leaves || fuse === null || loop === null) return false;
      return mayLeave({ loop, clock, fuse, ground, warn: (text, err) => log.logger.warn({ err }, text) });
    },
    end: async (how, cleanly) => {
      await (how === "fence" ? postgres.close(cleanly) : postgres.leave());
      if (how === "fence") fuse?.stop();
    },
  };
}

/** Whether the first step took over the server that was already running. */
function hasAdopted({ state: { volatile } }: Loop): boolean {
  return volatile.leading !== null || volatile.following !== null;
}

/** The watchdog is renewed by loop steps, not by a timer, so that a leader with a hung loop is fenced. */
async function startFuse(ground: DataGround, link: Link, loop: Loop, log: Log): Promise<Fuse> {
  const { dataDir, stateDir, user } = ground;
  const nowMs = () => link.clock.nowMs();
  const warn = (text: string, cause: unknown) => log.logger.warn({ err: cause }, text);
  const fuse = await Fuse.start({ dataDir, stateDir, user, nowMs, warn }, fuseWord(loop.state, nowMs()));
  link.fuse = fuse;
  renewFuse(link, loop.state);
  return fuse;
}

export function renewFuse({ fuse, clock }: Pick<Link, "fuse" | "clock">, state: State): void {
  const nowMs = clock.nowMs();
  fuse?.renew(fuseWord(state, nowMs), nowMs);
}
