/**
 * The restart record: what a leader's sidecar leaves for the next one. It says until when the lease lets Postgres
 * serve, and which ruleset was decided last. A sidecar that is restarted on purpose writes it itself, the fuse of a
 * killed one does so in its place. The time counts from the boot of the machine, suspensions included. After another
 * boot the record is void.
 */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { RestartRecord } from "../../core/messages/postgres_facts.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { bootId } from "../server/postmaster_record.js";
import type { SafeStartOptions } from "../server/start_options.js";

const POLL_MS = 3;

export function restartRecordPath(stateDir: string): string {
  return join(stateDir, "postgres", "departure.json");
}

/** One line without blanks. */
export function restartRecordText({ term, untilMs, settled }: RestartRecord, boot: string): string {
  const number = [`${settled.term}`, settled.subterm];
  return JSON.stringify({ boot_id: boot, term: `${term}`, until_ms: Math.floor(untilMs), settled: number });
}

/** @throws if it cannot be written: the next sidecar then knows of no lease. */
export async function writeRestartRecord(
  { stateDir, user }: Pick<SafeStartOptions, "stateDir" | "user">,
  left: RestartRecord,
): Promise<void> {
  const content = `${restartRecordText(left, await bootId())}\n`;
  await writeFileDurably({ path: restartRecordPath(stateDir), content, user, sync: "none" });
}

/**
 * Reads and removes the record: it describes one moment, and a sidecar that goes on has grants of its own.
 *
 * @param awaited whether the fuse may still write the record. It notices the death of its sidecar a little later than
 * the new sidecar does.
 */
export async function takeRestartRecord(stateDir: string, awaited: () => boolean): Promise<RestartRecord | null> {
  const path = restartRecordPath(stateDir);
  for (;;) {
    // Ask before reading: a fuse that writes and ends in between is then still read.
    const comes = awaited();
    const text = await readOrNull(path);
    // A line without its newline is still being written.
    if (text?.endsWith("\n") === true) {
      await rm(path);
      return parse(text, await bootId());
    }
    if (!comes) {
      await rm(path, { force: true });
      return null;
    }
    await delay(POLL_MS);
  }
}

async function readOrNull(path: string): Promise<string | null> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

/** Null: the record is damaged, or from another boot. */
function parse(text: string, boot: string): RestartRecord | null {
  const { boot_id, term, until_ms, settled } = fieldsOf(text);
  if (boot_id !== boot || typeof until_ms !== "number" || !Array.isArray(settled)) return null;
  const [of, subterm]: readonly unknown[] = settled;
  if (!isTerm(term) || !isTerm(of) || typeof subterm !== "number") return null;
  return { term: BigInt(term), untilMs: until_ms, settled: { term: BigInt(of), subterm } };
}

type Fields = Partial<Record<"boot_id" | "term" | "until_ms" | "settled", unknown>>;

function fieldsOf(text: string): Fields {
  try {
    return (JSON.parse(text) ?? {}) as Fields;
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

function isTerm(value: unknown): value is string {
  return typeof value === "string" && /^\d+$/.test(value);
}
