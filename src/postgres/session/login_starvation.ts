/** Finds out whether a login to the local server waits for CPU time or memory. */
import { newChildrenOf } from "../../platform/process/proc_table.js";
import { TitleSampler } from "../../platform/process/titles.js";
import { StarvationMeter, type StarvationProbe, shortageOf } from "../../platform/scheduling/starvation.js";

/** A postmaster accepts a connection and forks in about a millisecond. */
const POSTMASTER_COMPUTES_MAX_MS = 20;

/**
 * A login waits for the postmaster, and then for a backend whose PID the client learns only at the end. Any backend that
 * has no known title yet, or that of a local session of these roles, may be that one. A hung postmaster outweighs them.
 * @param established the backends of sessions that are known to have logged in.
 */
export function loginStarvation(
  postmaster: number,
  roles: readonly string[],
  established: () => readonly number[] = () => [],
): StarvationProbe {
  const [parent, backends] = [new StarvationMeter(POSTMASTER_COMPUTES_MAX_MS), new StarvationMeter()];
  // Reading thousands of client backends for each sample would block the event loop.
  const listForked = newChildrenOf(postmaster);
  let candidates: readonly number[] = [];
  const sampler = new TitleSampler();
  const mayBeOwn = (text: string | null = "") => {
    if (text === null) return false;
    if (!text.startsWith("postgres: ")) return true;
    return text.includes("[local]") && roles.some((role) => text.includes(` ${role} `));
  };
  return () => {
    const forked = listForked();
    const all = [...candidates, ...forked];
    const titles = sampler.sample(all);
    candidates = all.filter((pid) => mayBeOwn(titles.get(pid)));
    const first = parent.sample([postmaster], forked.length > 0);
    const others = backends.sample(candidates.filter((pid) => !established().includes(pid)));
    return first.includes("hung") ? null : shortageOf([...first, ...others]);
  };
}
