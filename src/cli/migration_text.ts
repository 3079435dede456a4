/** What `quorate move` prints for people. */
import type {
  CheckResult,
  CutoverResult,
  CutoverVerification,
  DatabaseProgress,
  FinishResult,
  Progress,
  StartResult,
} from "../migration/api.js";
import { failureText } from "../migration/api.js";
import { leftText, megabytes } from "./rejoin_text.js";
import { renderTable } from "./render.js";

const BAR = 20;
const DAY_S = 86_400;
/** Of the log. Postgres applies that much in about a second. */
const CLOSE_BYTES = 16 * 1024 ** 2;

/** Databases whose changes the side that follows does not take at this moment. */
export function standing({ databases }: Progress): readonly string[] {
  return databases.filter(({ flows, failure }) => !flows || failure !== null).map(({ name }) => name);
}

const failures = ({ databases }: Progress) =>
  databases.flatMap(({ name, failure }) =>
    failure === null ? [] : [`error: ${failureText(name, failure)}\n  next: ${failure.next}`],
  );

const STARTING = "quorate move start is running";

const behind = ({ databases }: Progress) => Math.max(0, ...databases.map(({ bytes_behind }) => bytes_behind ?? 0));

export const isClose = (progress: Progress): boolean =>
  standing(progress).length === 0 && behind(progress) < CLOSE_BYTES;

export function checkedText({ databases, bytes, findings }: CheckResult): string {
  const stops = findings.filter(({ kind }) => kind === "stop").length;
  const what = `${databases.join(", ")} (${megabytes(bytes)})`;
  const verdict = stops === 0 ? `nothing stops the move of ${what}` : `${stops} things would stop the move of ${what}`;
  const lines = findings.map(({ kind, database, what: text, next }) => {
    const where = database === null ? "" : `${database}: `;
    return `${kind}: ${where}${text}\n  next: ${next}`;
  });
  return [verdict, ...lines].join("\n");
}

export function doneText({ databases, withPasswords }: StartResult): string {
  const passwords = "the old side does not tell the passwords of its roles: set them on the new side before the switch";
  return [
    `${databases.join(", ")}: being copied, and then kept up to date. Applications write on as before`,
    ...(withPasswords ? [] : [passwords]),
    "next: quorate move status --wait",
  ].join("\n");
}

function share({ bytes, bytes_copied }: Pick<DatabaseProgress, "bytes" | "bytes_copied">): number {
  return bytes === 0 ? 1 : Math.min(1, bytes_copied / bytes);
}

function sum({ databases }: Progress) {
  return {
    tables: databases.reduce((all, one) => all + one.tables, 0),
    copied: databases.reduce((all, one) => all + one.copied, 0),
    bytes: databases.reduce((all, one) => all + one.bytes, 0),
    bytes_copied: databases.reduce((all, one) => all + one.bytes_copied, 0),
  };
}

/** Postgres makes a slot for the copy of each table, however small it is. What takes longer is due to its rows. */
const TABLE_MS_MAX = 3_000;

/** By the pace since the command began: of the bytes, or of the tables if many small ones are left. Null: nothing has moved yet. */
function leftMs(now: Progress, first: Progress, ms: number): number | null {
  const [done, before] = [sum(now), sum(first)];
  const [bytes, tables] = [done.bytes_copied - before.bytes_copied, done.copied - before.copied];
  if (bytes <= 0 && tables <= 0) return null;
  const byBytes = bytes > 0 ? ((done.bytes - done.bytes_copied) / bytes) * ms : 0;
  return Math.max(byBytes, tables > 0 ? (done.tables - done.copied) * Math.min(ms / tables, TABLE_MS_MAX) : 0);
}

export function progressBar(fraction: number): string {
  const full = Math.round(fraction * BAR);
  return `${"#".repeat(full)}${".".repeat(BAR - full)} ${Math.floor(fraction * 100)} %`;
}

/** One line of `--wait`. */
export function waitLine(now: Progress, first: Progress | null, ms: number): string {
  if (now.start_running || now.waits.length > 0)
    return [...(now.start_running ? [STARTING] : []), ...now.waits].join("\n");
  if (failures(now).length > 0) return failures(now).join("\n");
  if (standing(now).length > 0) return `waits for the worker that takes the changes of ${standing(now).join(", ")}`;
  if (now.phase !== "copying") return `all tables are copied, and changes are ${megabytes(behind(now))} behind`;
  const done = sum(now);
  const estimate = leftMs(now, first ?? now, ms);
  const left = estimate === null ? "" : `, ${leftText(estimate)} left`;
  return `${progressBar(share(done))}, ${megabytes(done.bytes_copied)} of ${megabytes(done.bytes)}, ${done.copied} of ${done.tables} tables${left}`;
}

export function progressText(progress: Progress | null, verifiedAt: string | null = null): string {
  if (progress === null) return "no move is under way";
  const rows = progress.databases.map((one) => [
    one.name,
    `${one.copied} of ${one.tables}`,
    `${Math.floor(share(one) * 100)} %`,
    one.bytes_behind === null ? "lost" : megabytes(one.bytes_behind),
    `${one.errors}`,
  ]);
  return [
    headOf(progress),
    ...(rows.length === 0 ? [] : ["", renderTable(["database", "tables", "copied", "behind", "errors"], rows)]),
    ...notesOf(progress),
    ...(rows.length === 0 || progress.phase === "copying" ? [] : [verifiedLine(verifiedAt)]),
  ].join("\n");
}

const verifiedLine = (at: string | null) =>
  at === null ? "rows not verified: quorate move verify compares them" : `verification last passed at ${at}`;

function headOf(progress: Progress): string {
  const { phase, since, broken, serves, databases } = progress;
  if (broken !== null && serves === "old") return "the old side serves, and the new one cannot take over";
  if (progress.start_running) return `the source cluster serves, and ${STARTING}`;
  if (serves === "old" && failures(progress).length > 0)
    return "the source cluster serves, and replication to the target fails";
  if (phase === "copying") return "the old side serves, and its rows are being copied";
  if (phase === "following" && databases.some(({ changed }) => changed.length > 0))
    return "the old side serves, and the new one lacks its last definitions";
  if (phase === "following" && !isClose(progress)) return "the old side serves, and the new one lacks its last changes";
  if (phase === "following")
    return "the old side serves, and the new one is close behind: ready for quorate move switch";
  if (phase === "moved" && broken !== null) return `the new side serves since ${since}`;
  if (phase === "moved")
    return `the new side serves since ${since}; quorate move back returns, quorate move end forgets the old side`;
  if (phase === "changing")
    return "no client can write at this moment: the sides change. If the command has died, the side that served does so again by itself; next, if it does not: repeat the command";
  return "no side serves: a command was interrupted; next: repeat quorate move switch, or quorate move back";
}

function notesOf(progress: Progress): readonly string[] {
  const { databases, broken, serves } = progress;
  const stands =
    broken === null && failures(progress).length === 0 && standing(progress).length > 0
      ? [
          `no worker takes the changes of ${standing(progress).join(", ")}; next, if that lasts for over 5 s: the log of Postgres on the side that follows says why`,
        ]
      : [];
  const again = serves === "new" ? "quorate move end, since there is no way back" : "quorate move start --anew";
  const bring =
    serves === "new" ? "quorate move back says how to return with them" : "quorate move start brings them along";
  const fresh = databases.flatMap(({ name, changed }) =>
    changed.length === 0 ? [] : [`${name} has new or changed definitions: ${changed.join(", ")}; next: ${bring}`],
  );
  const lasts = databases.flatMap(({ lasts_s }) => lasts_s ?? []);
  const shortest = Math.min(...lasts);
  const days =
    lasts.length === 0
      ? []
      : [
          `if one side is away, the log for it lasts ${shortest > 2 * DAY_S ? `${Math.floor(shortest / DAY_S)} days` : leftText(shortest * 1000)} at the usual rate`,
        ];
  return [
    ...(broken === null ? [] : [`broken: ${broken}${broken.includes("; next: ") ? "" : `; next: ${again}`}`]),
    ...fresh,
    ...stands,
    ...failures(progress),
    ...progress.waits,
    ...days,
  ];
}

const READ_ONLY_BY_DEFAULT =
  "the new side refuses writes by default only: stop programs that know its address alone and send `begin read write`, since their rows would stay there";

const VERIFICATION: Readonly<Record<CutoverVerification, string>> = {
  equal: "verification passed before the cutover",
  incomplete: "verification found no difference before the cutover, but did not compare all tables",
  too_large: "verification was not run, because the tables exceed 1 GB: quorate move verify compares them",
  unavailable: "verification was not run, because it got no snapshots: quorate move verify compares the tables",
  disabled: "verification was not run (--no-verify)",
};

export function turnedText(
  what: "switch" | "back",
  { pausedMs, noWayBack }: CutoverResult,
  verification: CutoverVerification | null,
): string {
  const side = what === "switch" ? "the new side" : "the old side";
  const paused = pausedMs === null ? "" : `; no client could write for ${Math.round(pausedMs)} ms`;
  const back =
    what === "switch" ? "quorate move back returns, until quorate move end" : "quorate move switch goes there again";
  const lines = [`${side} serves${paused}`, noWayBack === null ? back : `there is no way back: ${noWayBack}`];
  if (verification !== null) lines.push(VERIFICATION[verification]);
  return [...lines, ...(what === "back" ? [READ_ONLY_BY_DEFAULT] : [])].join("\n");
}

export function finishedText(what: "end" | "cancel", { databases, left }: FinishResult): string {
  const names = databases.join(", ");
  const said =
    what === "end"
      ? `the move is over. The old side keeps its last state of ${names}, and takes no writes`
      : `the move is cancelled, and the old side is as before. The new side keeps a read-only copy of ${names}: drop it there before the next start`;
  const home =
    what === "cancel" && databases.includes("postgres")
      ? ["in its database postgres: alter database postgres reset default_transaction_read_only, and drop the tables"]
      : [];
  const rest = left === null ? [] : [`the other side keeps what belonged to the move, since ${left}`];
  return [said, ...home, ...rest].join("\n");
}
