/**
 * Trace validation: replays sidecar recordings (`quorate run --record FILE`) through the core. Each step must persist
 * the same state and have the same effects. Together, the recordings must be a possible run of one cluster: one leader
 * per term, promises that never decrease, and no later leader that is missing decided WAL.
 */
import { Facts } from "./facts.js";
import { type Recording, readRecord, type Session } from "./record.js";
import { checkContinuity, replaySession, type SessionResult } from "./steps.js";

export interface ReplayReport {
  readonly files: number;
  readonly runs: number;
  readonly steps: number;
  /**
   * Lines truncated by a kill (`torn`), and runs without an end line (`cut`). Both are accepted, and missing steps are
   * not checked.
   */
  readonly torn: number;
  readonly cut: number;
  /** One line for each established leader. */
  readonly summary: string;
  readonly problems: readonly string[];
}

/** Replays the recordings of some or all nodes of one cluster. Pass FILE.1 before FILE. */
export async function replayFiles(files: readonly string[]): Promise<ReplayReport> {
  const records: Recording[] = [];
  for (const file of files) records.push(await readRecord(file));
  return replayRecords(records);
}

export function replayRecords(records: readonly Recording[]): ReplayReport {
  const facts = new Facts();
  const complete = new Set<string>();
  const incomplete = new Set<string>();
  const problems = records.flatMap((record) => [...record.problems]);
  let [runs, steps, cut] = [0, 0, 0];
  const before = new Map<string, { readonly stepped: SessionResult; readonly wasCut: boolean }>();
  const all = records.flatMap(({ file, sessions }) =>
    sessions.map((session, i) => ({ name: `${file}: run ${i + 1}`, session })),
  );
  for (const [i, { name, session }] of all.entries()) {
    const { durable } = session.initial;
    const nodeKey = nameOf(session);
    const past = before.get(nodeKey);
    const gap = past === undefined ? null : checkContinuity(past.stepped, past.wasCut, durable);
    if (gap !== null) problems.push(`${name}: I5: ${gap}`);
    const stepped = replaySession(session, facts);
    if (stepped.problem !== null) problems.push(`${name}: ${stepped.problem}`);
    const next = all[i + 1]?.session;
    const continuesInNextFile = next?.continued === true && nameOf(next) === nodeKey;
    const wasCut = !session.ended && !continuesInNextFile;
    before.set(nodeKey, { stepped, wasCut });
    if (wasCut || (session.continued && past === undefined)) incomplete.add(nodeKey);
    else complete.add(nodeKey);
    runs += 1;
    steps += stepped.steps;
    if (wasCut) cut += 1;
  }
  for (const nodeKey of incomplete) complete.delete(nodeKey);
  const torn = records.reduce((sum, record) => sum + record.torn, 0);
  // Compare the recordings with each other only if each is valid by itself.
  if (problems.length === 0) problems.push(...facts.problems(complete));
  return { files: records.length, runs, steps, torn, cut, summary: facts.summary, problems };
}

function nameOf({ initial }: Session): string {
  return `${initial.durable.node}/${initial.durable.incarnation}`;
}

/** Prints the result and resolves to the exit code. */
export async function replay(files: readonly string[]): Promise<number> {
  if (files.length === 0) {
    process.stderr.write(
      "no recordings given. Hint: pass the files that `quorate run --record FILE` wrote on all nodes.\n",
    );
    return 2;
  }
  const report = await replayFiles(files);
  const { runs, steps, torn, cut, summary, problems } = report;
  if (summary !== "") process.stdout.write(`${summary}\n`);
  if (torn > 0) process.stdout.write(`${torn} final lines were truncated by a kill\n`);
  if (cut > 0) process.stdout.write(`${cut} runs have no end line, because they were killed or are still running\n`);
  for (const problem of problems) process.stdout.write(`${problem}\n`);
  process.stdout.write(`${report.files} records, ${runs} runs, ${steps} steps replayed, ${problems.length} problems\n`);
  return problems.length === 0 ? 0 : 1;
}
