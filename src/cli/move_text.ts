/** What `quorate move` prints for people. */
import type { Checked, DatabaseProgress, Finished, Progress, Started, Turned } from "../move/api.js";
import { leftText, megabytes } from "./rejoin_text.js";
import { renderTable } from "./render.js";

const BAR = 20;
const DAY_S = 86_400;

export function checkedText({ databases, bytes, findings }: Checked): string {
  const stops = findings.filter(({ kind }) => kind === "stop").length;
  const what = `${databases.join(", ")} (${megabytes(bytes)})`;
  const verdict = stops === 0 ? `nothing stops the move of ${what}` : `${stops} things would stop the move of ${what}`;
  const lines = findings.map(({ kind, database, what: text, next }) => {
    const where = database === null ? "" : `${database}: `;
    return `${kind}: ${where}${text}\n  next: ${next}`;
  });
  return [verdict, ...lines].join("\n");
}

export function doneText({ databases, withPasswords }: Started): string {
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
    bytes: databases.reduce((all, one) => all + one.bytes, 0),
    bytes_copied: databases.reduce((all, one) => all + one.bytes_copied, 0),
  };
}

/** One line of `--wait`. The estimate is of the pace since the command began. */
export function waitLine(now: Progress, first: Progress | null, ms: number): string {
  const done = sum(now);
  const since = done.bytes_copied - (first === null ? 0 : sum(first).bytes_copied);
  const left = since > 0 ? `, ${leftText(((done.bytes - done.bytes_copied) / since) * ms)} left` : "";
  const full = Math.round(share(done) * BAR);
  const bar = "#".repeat(full) + ".".repeat(BAR - full);
  return `${bar} ${Math.floor(share(done) * 100)} %, ${megabytes(done.bytes_copied)} of ${megabytes(done.bytes)}${left}`;
}

export function progressText(progress: Progress | null): string {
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
  ].join("\n");
}

function headOf({ phase, since, broken, serves, databases }: Progress): string {
  if (broken !== null && serves === "old") return "the old side serves, and the new one cannot take over";
  if (phase === "copying") return "the old side serves, and its rows are being copied";
  if (phase === "following" && databases.some(({ changed }) => changed.length > 0))
    return "the old side serves, and the new one lacks its last definitions";
  if (phase === "following")
    return "the old side serves, and the new one has everything: ready for quorate move switch";
  if (phase === "moved" && broken !== null) return `the new side serves since ${since}`;
  if (phase === "moved")
    return `the new side serves since ${since}; quorate move back returns, quorate move end forgets the old side`;
  if (phase === "changing")
    return "no client can write at this moment: the sides change. If the command has died, the side that served does so again by itself; next, if it does not: repeat the command";
  return "no side serves: a command was interrupted; next: repeat quorate move switch, or quorate move back";
}

function notesOf({ databases, broken, serves }: Progress): readonly string[] {
  const again = serves === "new" ? "quorate move end, since there is no way back" : "quorate move start --anew";
  const bring =
    serves === "new" ? "quorate move back says how to return with them" : "quorate move start brings them along";
  const fresh = databases.flatMap(({ name, changed }) =>
    changed.length === 0 ? [] : [`${name} has new or changed definitions: ${changed.join(", ")}; next: ${bring}`],
  );
  const failing = databases.some(({ errors }) => errors > 0)
    ? ["errors: Postgres tries again every 5 s, and its log on the side that follows names them"]
    : [];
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
    ...failing,
    ...days,
  ];
}

export function turnedText(what: "switch" | "back", { pausedMs, noWayBack }: Turned): string {
  const side = what === "switch" ? "the new side" : "the old side";
  const paused = pausedMs === null ? "" : `; no client could write for ${Math.round(pausedMs)} ms`;
  const back =
    what === "switch" ? "quorate move back returns, until quorate move end" : "quorate move switch goes there again";
  return [`${side} serves${paused}`, noWayBack === null ? back : `there is no way back: ${noWayBack}`].join("\n");
}

export function finishedText(what: "end" | "cancel", { databases, left }: Finished): string {
  const names = databases.join(", ");
  const said =
    what === "end"
      ? `the move is over. The old side keeps its last state of ${names}, and takes no writes`
      : `the move is cancelled, and the old side is as before. The new side keeps a copy of ${names}: drop it there before the next start, or its tables if it is postgres`;
  return left === null ? said : `${said}\nthe other side keeps what belonged to the move, since ${left}`;
}
