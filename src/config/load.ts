import { access } from "node:fs/promises";
import { join } from "node:path";
import type * as z from "zod";
import { lookUp } from "../core/look_up.js";
import { nearestWord } from "../core/nearest_word.js";
import { readWritten, type Written } from "./as_written.js";
import { type CheckInput, checkInput } from "./check_input.js";
import type { ClusterConfig } from "./cluster_config.js";
import { crossCheck, findWarnings, tooManyNodes } from "./cross_checks.js";
import { isOnThisHost } from "./hosts.js";
import { readPasswords } from "./passwords.js";
import { judgePolicy, policyWarnings } from "./policy.js";
import { type Problem, sortProblems } from "./problems.js";
import { resolveCluster } from "./resolve.js";
import { type FileConfig, fileSchema, KNOWN_KEYS } from "./schema.js";
import { ConfigSource, type Path, written } from "./source.js";
import { readText } from "./text.js";
import { checkCertificates } from "./tls_checks.js";

export interface LoadOptions {
  readonly file: string;
  /** Relative paths in the result are those that a copy of the file would mean at this place. */
  readonly placedAt?: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Whether to read passwords and certificates. A command that only asks the sidecars may lack the rights. A sidecar that was
   * started as root looks after its certificates by itself.
   */
  readonly secrets: "read" | "passwords" | "skip";
  /** Read the passwords of this node only: the files of the others are on other hosts. */
  readonly node?: string | undefined;
  /** Names and addresses of this host. With them, programs and certificates of this host's nodes are checked. */
  readonly hosts?: readonly string[] | undefined;
}

export type LoadResult =
  | { readonly kind: "loaded"; readonly config: ClusterConfig; readonly warnings: readonly Problem[] }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

/** A process reads few files: the library would take longer to write code for the schema than that code saves. */
const ONCE = { jitless: true } as const;

/** Reads and checks a quorate.yaml, and fills in defaults. A refusal contains all problems, not only the first. */
export async function loadConfig(options: LoadOptions): Promise<LoadResult> {
  const { file } = options;
  const read = await readText(file);
  if (read.kind === "refused") {
    const { line, message } = read;
    return { kind: "refused", problems: [{ file, line, column: 1, path: "", message }] };
  }
  const source = new ConfigSource(file, read.text);
  const result = await readConfig(source, options);
  return result.kind === "loaded" ? result : { ...result, problems: sortProblems(findPasted(source, result.problems)) };
}

async function readConfig(source: ConfigSource, options: LoadOptions): Promise<LoadResult> {
  const syntax = source.syntaxProblems();
  if (syntax.length > 0) return { kind: "refused", problems: syntax };
  // The other checks compare nodes with each other, and would list a thousand of them.
  const crowd = tooManyNodes(source, source.keysAt(["nodes"]));
  if (crowd.length > 0) return { kind: "refused", problems: crowd };
  let written: Written;
  try {
    written = readWritten(source, options.env);
  } catch {
    const message = "YAML: an alias refers to itself, or aliases multiply without end; write the values out instead";
    return { kind: "refused", problems: [source.problem([], message)] };
  }
  const shaped = checkShape(source, written);
  // The file is not even a map: there is nothing else to check.
  if (shaped.file === undefined) return { kind: "refused", problems: shaped.problems };

  const input = checkInput(source, shaped.file, shaped.refused);
  const problems = [...shaped.problems, ...crossCheck(input)];
  const judged = judgePolicy(input);
  if (!judged.ok && judged.problem !== null) problems.push(judged.problem);

  const ids = options.node === undefined ? input.nodes.map(({ id }) => id) : [options.node];
  const read = options.secrets !== "skip" ? await readPasswords(source, shaped.file, ids, options.env) : undefined;
  problems.push(...(read?.problems ?? []));
  const certificates =
    options.secrets === "read" ? await checkCertificates(input, options.node, options.hosts ?? []) : undefined;
  problems.push(...(certificates?.problems ?? []));
  if (problems.length > 0 || !judged.ok) return { kind: "refused", problems };

  const missing = await missingPrograms(input, options.hosts ?? []);
  return {
    kind: "loaded",
    config: resolveCluster(options.placedAt ?? source.file, shaped.file, judged.policy, read?.passwords ?? new Map()),
    warnings: sortProblems([
      ...written.warnings,
      ...findWarnings(input),
      ...policyWarnings(input, judged.policy),
      ...(read?.warnings ?? []),
      ...(certificates?.warnings ?? []),
      ...missing,
    ]),
  };
}

interface Shaped {
  /** The file without the values that were refused, so that the rest can still be checked. */
  readonly file: FileConfig | undefined;
  readonly problems: readonly Problem[];
  readonly refused: readonly Path[];
}

function checkShape(source: ConfigSource, { value, ...written }: Written): Shaped {
  for (const path of written.refused) remove(value, path);
  const first = fileSchema.safeParse(value, ONCE);
  if (first.success) return { file: first.data, ...written };
  const problems = [...written.problems, ...first.error.issues.flatMap((issue) => describe(source, issue))];
  if (first.error.issues.some((issue) => issue.path.length === 0 && issue.code !== "unrecognized_keys")) {
    return { file: undefined, problems, refused: [] };
  }
  const refused = [...written.refused];
  for (const issue of first.error.issues) {
    const path = issue.path as Path;
    const keys = issue.code === "unrecognized_keys" ? issue.keys : [];
    for (const key of keys) {
      remove(value, [...path, key]);
      // The key that was probably meant is there, though misspelt.
      const meant = nearestWord(key, knownKeys(path));
      if (meant !== undefined) refused.push([...path, meant]);
    }
    if (keys.length > 0) continue;
    remove(value, path);
    refused.push(path);
  }
  return { file: fileSchema.safeParse(value, ONCE).data, problems, refused };
}

function describe(source: ConfigSource, issue: z.core.$ZodIssue): readonly Problem[] {
  const path = issue.path as Path;
  if (issue.code !== "unrecognized_keys") {
    const text = source.writtenText(path) ?? "";
    const message = text.includes("${") ? issue.message.replace("; ", ` (the file has ${text}); `) : issue.message;
    return [source.problem(path, message)];
  }
  return issue.keys.map((key) => source.problem([...path, key], `unknown key; ${adviceFor(path, key)}`));
}

function knownKeys(path: Path): readonly string[] {
  const block = path[0] === "nodes" ? path.slice(2).join(".") || "node" : path.join(".");
  return lookUp(KNOWN_KEYS, block) ?? [];
}

/** Suggests a similar key of the same block, else the block in which this key is known. */
function adviceFor(path: Path, key: string): string {
  const known = knownKeys(path);
  // This file is on every host and in every backup: no place for a password.
  if (key === "password") return "a password does not belong here; put it into a file and name that as password_file";
  const meant = nearestWord(key, known);
  if (meant !== undefined) return `did you mean ${meant}?`;
  const home = Object.entries(KNOWN_KEYS).find(([, keys]) => keys.includes(key))?.[0];
  if (home === "node") return "it belongs inside a node";
  if (home === "") return "it belongs at the top of the file";
  if (home !== undefined) return `did you mean ${home}.${key}?`;
  return `known here: ${known.join(", ")}`;
}

/**
 * Removes a refused value, so that the rest can be checked. A list goes as a whole. A refused node stays as an empty one,
 * so that the number of nodes is still right.
 */
function remove(root: unknown, path: Path): void {
  const item = path.findIndex((step) => typeof step === "number");
  const keys = item === -1 ? path : path.slice(0, item);
  let parent = root as Record<string, unknown>;
  for (const [i, key] of keys.entries()) {
    const value = lookUp(parent, key);
    // A node that was written as its host alone has no keys: it goes itself.
    if (i < keys.length - 1 && typeof value === "object" && value !== null) parent = value as Record<string, unknown>;
    else {
      if (i === 1 && keys[0] === "nodes") parent[key] = {};
      else delete parent[key];
      return;
    }
  }
}

/** Warns of a `postgres.bin_dir` without a `postgres` in it. It can look only at the nodes of this host. */
async function missingPrograms(
  { source, nodes }: CheckInput,
  ownHosts: readonly string[],
): Promise<readonly Problem[]> {
  const warnings: Problem[] = [];
  if (ownHosts.length === 0) return warnings;
  for (const { id, host, postgres } of nodes) {
    if (postgres.bin_dir === null || !isOnThisHost(host, ownHosts)) continue;
    const found = await access(join(postgres.bin_dir, "postgres")).then(
      () => true,
      () => false,
    );
    if (found) continue;
    const message = `there is no ${join(postgres.bin_dir, "postgres")} on this host, where ${id} runs; name the folder that holds postgres and initdb, or leave it out`;
    warnings.push(source.problem(written(source, id, ["postgres", "bin_dir"]), message));
  }
  return warnings;
}

/** What other programs leave in a file, and what is hard to see in it: a pattern for a line, and what to say. */
type Leftover = readonly [RegExp, string];

const SPACE: Leftover = [
  /^\s*[\u00a0\u2000-\u200b\u202f\u3000]|[:,[{-][\u00a0\u2000-\u200b\u202f\u3000]/,
  "no ordinary space, but one that web pages and word processors write; type a space there",
];
const LEFTOVERS: readonly Leftover[] = [
  SPACE,
  [/^\s*```/, "the fence of a code block, copied along; remove this line"],
  [/^\s*\{[{%]|[:,]\s*\{\{/, "a template that was not filled in; run the program that it is for, or write the value"],
];
const QUOTES = /[\u201c\u201d\u201e\u2018\u2019]/;

/** If a leftover is on the line of a problem, it is the cause, and explains problems on other lines too. */
function findPasted(source: ConfigSource, problems: readonly Problem[]): readonly Problem[] {
  const causes = problems.flatMap((problem) => {
    // A line that is indented by such spaces only shows in the error of the next one.
    const above = problem.path === "" && SPACE[0].test(source.line(problem.line - 1)) ? problem.line - 1 : problem.line;
    const line = source.line(above);
    const found = LEFTOVERS.find(([pattern]) => pattern.test(line));
    if (found === undefined) return [];
    const [pattern, message] = found;
    return [{ ...problem, line: above, column: line.search(pattern) + 1, path: "", message }];
  });
  if (causes.length > 0) return causes;
  return problems.map((problem) => {
    // The quotes are part of the refused value.
    if (!QUOTES.test(problem.message)) return problem;
    return { ...problem, message: `${problem.message.split("; ")[0]}; type " or no quotes at all` };
  });
}
