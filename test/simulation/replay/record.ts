import { readFile } from "node:fs/promises";
import type { Event, Stamp } from "../../../src/core/messages/events.js";
import type { Durable } from "../../../src/core/state/durable.js";
import type { State } from "../../../src/core/state/state.js";
import { decodeLine, RECORD_FORMAT, type RecordLine, repetitionKey } from "../../../src/sidecar/event_loop/record.js";

export interface RecordedStep {
  readonly n: number;
  readonly event: Event;
  readonly stamp: Stamp;
  readonly persist: Durable | null;
  readonly effects: readonly string[];
  /** The error that caused the step's message to be dropped. */
  readonly dropped: string | null;
  /** Whether the recording shows that the state file was persisted before the next step. */
  persisted: boolean;
}

/** One run of a sidecar, or its continuation if it started in an older file. */
export interface Session {
  readonly continued: boolean;
  readonly initial: State;
  readonly steps: RecordedStep[];
  /** The step in which the core detected an invariant violation. */
  broke: { readonly event: Event; readonly stamp: Stamp; readonly reason: string } | null;
  /** False if there is no end line, because the sidecar was killed or is still running. */
  ended: boolean;
}

export interface Recording {
  readonly file: string;
  readonly sessions: readonly Session[];
  /** Number of lines truncated by a kill. Each is the last line of its run. */
  readonly torn: number;
  readonly problems: readonly string[];
}

/** Reads a recording. A truncated line is a problem unless it is the last of its run. */
export async function readRecord(file: string): Promise<Recording> {
  return parseRecord(file, await readFile(file, "utf8"));
}

export function parseRecord(file: string, text: string): Recording {
  const sessions: Session[] = [];
  const problems: string[] = [];
  const lines = text.split("\n");
  const tail = lines.pop() ?? "";
  if (tail !== "") lines.push(tail);
  let torn = 0;
  const last = new Map<string, Event>();
  for (const [i, line] of lines.entries()) {
    const parsed = parse(line);
    if (parsed === null) {
      const next = lines[i + 1];
      if (next === undefined || parse(next)?.line === "begin") torn += 1;
      else problems.push(`${file}:${i + 1}: invalid line in the middle of a run`);
      continue;
    }
    const problem = addLine(parsed, sessions, last);
    if (problem !== null) problems.push(`${file}:${i + 1}: ${problem}`);
  }
  if (sessions.length === 0) problems.push(`${file}: holds no record`);
  return { file, sessions, torn, problems };
}

function parse(text: string): RecordLine | null {
  try {
    return decodeLine(text);
  } catch {
    // The caller decides from the line's position whether this is a problem.
    return null;
  }
}

/** Adds a line to its run. Returns a problem, or null. */
function addLine(line: RecordLine, sessions: Session[], last: Map<string, Event>): string | null {
  const session = sessions.at(-1);
  if (line.line === "begin") return begin(line, sessions, last);
  if (session === undefined) return "line before the start of the first run";
  if (session.ended || session.broke !== null) return "line after the end of its run";
  return continueSession(line, session, last);
}

type Begin = Extract<RecordLine, { line: "begin" }>;

function begin(line: Begin, sessions: Session[], last: Map<string, Event>): string | null {
  last.clear();
  if (line.format !== RECORD_FORMAT)
    return `unsupported format ${line.format}, expected ${RECORD_FORMAT}. Hint: replay it with the version that wrote it.`;
  sessions.push({ continued: line.continued, initial: line.state, steps: [], broke: null, ended: false });
  return null;
}

function continueSession(line: Exclude<RecordLine, Begin>, session: Session, last: Map<string, Event>): string | null {
  if (line.line === "end") {
    session.ended = true;
    return null;
  }
  const step = session.steps.at(-1);
  if (line.line === "persisted") {
    // This line refers to a step in the previous file.
    if (step === undefined && line.n === 0 && session.continued) return null;
    if (step?.n !== line.n) return `step ${line.n} is recorded as persisted after step ${step?.n ?? 0}`;
    step.persisted = true;
    return null;
  }
  const { n, stamp } = line;
  if (n !== (step?.n ?? 0) + 1) return `step ${n} comes after step ${step?.n ?? 0}: steps are missing or out of order`;
  const event = "again" in line.event ? last.get(line.event.again) : line.event;
  if (event === undefined) return `step ${n} repeats an event that has not occurred`;
  last.set(repetitionKey(event), event);
  if (line.line === "broke") session.broke = { event, stamp, reason: line.reason };
  else {
    const {
      persist,
      effects,
      reason: dropped,
    } = line.line === "step" ? { ...line, reason: null } : { persist: null, effects: [], reason: line.reason };
    session.steps.push({ n, event, stamp, persist, effects, dropped, persisted: false });
  }
  return null;
}
