import { access } from "node:fs/promises";
import { join } from "node:path";
import type * as z from "zod";
import { lookUp } from "../core/lookup.js";
import { nearestWord } from "../core/nearest_word.js";
import { setKubernetes } from "../platform/deployment.js";
import { unsupportedByPath } from "../postgres/versions.js";
import { type CheckInput, checkInput } from "./check_input.js";
import type { ClusterConfig } from "./cluster_config.js";
import { crossCheck, findWarnings, tooManyNodes } from "./cross_checks.js";
import { type ExpandedValues, expandValues } from "./expansion.js";
import { exposedSecretWarnings } from "./exposed_secrets.js";
import { isOnThisHost } from "./hosts.js";
import { labelSpellingProblems } from "./label_checks.js";
import { readPasswords } from "./passwords.js";
import { checkPolicy, policyWarnings } from "./policy.js";
import { firstProblems, type Problem, sortProblems } from "./problems.js";
import { regionWarnings } from "./region_checks.js";
import { resolveCluster } from "./resolve.js";
import { type FileConfig, fileSchema, KNOWN_KEYS } from "./schema.js";
import { ConfigSource, nodeKeyPath, type Path } from "./source.js";
import { readText, type TextRead } from "./text.js";
import { checkCertificates } from "./tls_checks.js";

export interface LoadOptions {
  readonly file: string;
  /** The content to validate, if the file has been read already or does not exist yet. */
  readonly text?: string;
  /** Resolve relative paths as if the file were at this path. */
  readonly asIfAt?: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Whether to read passwords and certificates. A command that only queries the sidecars may lack permission. A sidecar
   * started as root handles its certificates separately.
   */
  readonly secrets: "read" | "passwords" | "skip";
  /** Read only this node's passwords, because the other nodes' files are on other hosts. */
  readonly node?: string | undefined;
  /** Names and addresses of this host. If given, the binaries and certificates of local nodes are checked. */
  readonly hosts?: readonly string[] | undefined;
  /** Also refuses labels that differ only in spelling, which are otherwise a warning. */
  readonly strict?: boolean;
}

export type LoadResult =
  | { readonly kind: "loaded"; readonly config: ClusterConfig; readonly warnings: readonly Problem[] }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

/** A process parses few files, so compiling the schema would cost more than it saves. */
const PARSE_OPTIONS = { jitless: true } as const;
/** Limits the time to find a suggestion. No known key is nearly this long. */
const COMPARED_KEY_CHARS = 200;

/** Reads and validates a quorate.yaml and applies defaults. On failure it returns the first 20 errors. */
export async function loadConfig(options: LoadOptions): Promise<LoadResult> {
  const { file } = options;
  const read: TextRead = options.text === undefined ? await readText(file) : { kind: "read", text: options.text };
  if (read.kind === "refused") {
    const { line, message } = read;
    return { kind: "refused", problems: [{ file, line, column: 1, path: "", message }] };
  }
  const source = new ConfigSource(file, read.text);
  const result = await readConfig(source, options);
  return result.kind === "loaded"
    ? result
    : { ...result, problems: firstProblems(explainPasteArtifacts(source, result.problems)) };
}

async function readConfig(source: ConfigSource, options: LoadOptions): Promise<LoadResult> {
  const syntax = source.syntaxProblems();
  if (syntax.length > 0) return { kind: "refused", problems: syntax };
  // Check this first: the other checks compare nodes pairwise and would report an excessive number of errors.
  const countProblems = tooManyNodes(source, source.keysAt(["nodes"]).length);
  if (countProblems.length > 0) return { kind: "refused", problems: countProblems };
  let written: ExpandedValues;
  try {
    written = expandValues(source, options.env);
  } catch {
    const message = "YAML: an alias is recursive or expands too many times; write the values without aliases";
    return { kind: "refused", problems: [source.problem([], message)] };
  }
  const parsed = checkSchema(source, written);
  // The file is not a map, so nothing else can be checked.
  if (parsed.file === undefined) return { kind: "refused", problems: parsed.problems };

  setKubernetes(parsed.file.kubernetes !== undefined);
  const input = checkInput(source, parsed.file, parsed.refused);
  const spellings = labelSpellingProblems(input);
  const problems = [...parsed.problems, ...crossCheck(input), ...(options.strict === true ? spellings : [])];
  const policyResult = checkPolicy(input);
  if (!policyResult.ok && policyResult.problem !== null) problems.push(policyResult.problem);

  const ids = options.node === undefined ? input.nodes.map(({ id }) => id) : [options.node];
  const read = options.secrets !== "skip" ? await readPasswords(source, parsed.file, ids, options.env) : undefined;
  problems.push(...(read?.problems ?? []));
  // A pod's `host` is the address of a Service, which is none of its own.
  const own = input.nodes.filter(({ id }) => parsed.file?.kubernetes !== undefined && id === options.env.QUORATE_NODE);
  const hosts = options.hosts === undefined ? [] : [...options.hosts, ...own.map(({ host }) => host)];
  const certificates = options.secrets === "read" ? await checkCertificates(input, options.node, hosts) : undefined;
  problems.push(...(certificates?.problems ?? []));
  if (problems.length > 0 || !policyResult.ok) return { kind: "refused", problems };

  const missing = await missingBinaryWarnings(input, hosts);
  // A pod has no other users.
  const isSharedHostFile = options.text === undefined && parsed.file.kubernetes === undefined;
  const exposed = isSharedHostFile && options.secrets !== "skip" ? await exposedSecretWarnings(source) : [];
  return {
    kind: "loaded",
    config: resolveCluster(
      options.asIfAt ?? source.file,
      parsed.file,
      policyResult.policy,
      read?.passwords ?? new Map(),
    ),
    warnings: sortProblems([
      ...written.warnings,
      ...spellings,
      ...findWarnings(input),
      ...policyWarnings(input, policyResult.policy),
      ...regionWarnings(input, policyResult.policy),
      ...(read?.warnings ?? []),
      ...(certificates?.warnings ?? []),
      ...missing,
      ...exposed,
    ]),
  };
}

interface SchemaResult {
  /** The file without its rejected values, so that the rest can still be checked. */
  readonly file: FileConfig | undefined;
  readonly problems: readonly Problem[];
  readonly refused: readonly Path[];
}

function checkSchema(source: ConfigSource, { value, ...written }: ExpandedValues): SchemaResult {
  for (const path of written.refused) remove(value, path);
  const first = fileSchema.safeParse(value, PARSE_OPTIONS);
  if (first.success) return { file: first.data, ...written };
  const problems = [...written.problems, ...first.error.issues.flatMap((issue) => describeIssue(source, issue))];
  if (first.error.issues.some((issue) => issue.path.length === 0 && issue.code !== "unrecognized_keys")) {
    return { file: undefined, problems, refused: [] };
  }
  const refused = [...written.refused];
  for (const issue of first.error.issues) {
    const path = issue.path as Path;
    const keys = issue.code === "unrecognized_keys" ? issue.keys : [];
    for (const key of keys) {
      remove(value, [...path, key]);
      // Do not also report the misspelled key as missing.
      const intended = nearestWord(key.slice(0, COMPARED_KEY_CHARS), knownKeys(path));
      if (intended !== undefined) refused.push([...path, intended]);
    }
    if (keys.length > 0) continue;
    remove(value, path);
    refused.push(path);
  }
  return { file: fileSchema.safeParse(value, PARSE_OPTIONS).data, problems, refused };
}

function describeIssue(source: ConfigSource, issue: z.core.$ZodIssue): readonly Problem[] {
  const path = issue.path as Path;
  if (issue.code !== "unrecognized_keys") {
    const text = source.sourceText(path) ?? "";
    const message = text.includes("${") ? issue.message.replace("; ", ` (expanded from ${text}); `) : issue.message;
    return [source.problem(path, message)];
  }
  return issue.keys.map((key) => source.problem([...path, key], `unknown key; ${unknownKeyHint(path, key)}`));
}

function knownKeys(path: Path): readonly string[] {
  const block = path[0] === "nodes" ? path.slice(2).join(".") || "node" : path.join(".");
  return lookUp(KNOWN_KEYS, block) ?? [];
}

/** Suggests a similar key in the same block, or else the block where this key belongs. */
function unknownKeyHint(path: Path, key: string): string {
  const known = knownKeys(path);
  // This file is on every host and in every backup, so it must not contain passwords.
  if (key === "password") return "store the password in a separate file and set password_file to its path";
  const intended = nearestWord(key.slice(0, COMPARED_KEY_CHARS), known);
  if (intended !== undefined) return `did you mean ${intended}?`;
  const owningBlock = Object.entries(KNOWN_KEYS).find(([, keys]) => keys.includes(key))?.[0];
  if (owningBlock === "node") return "move this key into a node";
  if (owningBlock === "") return "move this key to the top level";
  if (owningBlock !== undefined) return `did you mean ${owningBlock}.${key}?`;
  return `valid keys here are ${known.join(", ")}`;
}

/**
 * Removes a rejected value, so that the rest can be checked. A list is removed as a whole. A rejected node is replaced
 * by an empty one, so that the node count stays correct.
 */
function remove(root: unknown, path: Path): void {
  const item = path.findIndex((step) => typeof step === "number");
  const keys = item === -1 ? path : path.slice(0, item);
  let parent = root as Record<string, unknown>;
  for (const [i, key] of keys.entries()) {
    const value = lookUp(parent, key);
    // A node written as just its host has no keys, so the node itself is replaced.
    if (i < keys.length - 1 && typeof value === "object" && value !== null) parent = value as Record<string, unknown>;
    else {
      if (i === 1 && keys[0] === "nodes") parent[key] = {};
      else delete parent[key];
      return;
    }
  }
}

/** Warns if `postgres.bin_dir` names an unsupported version or, on a local node, has no `postgres` binary. */
async function missingBinaryWarnings(
  { source, nodes }: CheckInput,
  localHosts: readonly string[],
): Promise<readonly Problem[]> {
  const warnings: Problem[] = [];
  if (localHosts.length === 0) return warnings;
  for (const { id, host, postgres } of nodes) {
    const unsupported = unsupportedByPath(postgres.bin_dir ?? "");
    if (unsupported !== null)
      warnings.push(source.problem(nodeKeyPath(source, id, ["postgres", "bin_dir"]), `on ${id}, ${unsupported}`));
    if (postgres.bin_dir === null || !isOnThisHost(host, localHosts)) continue;
    const exists = await access(join(postgres.bin_dir, "postgres")).then(
      () => true,
      () => false,
    );
    if (exists) continue;
    const message =
      `${join(postgres.bin_dir, "postgres")} does not exist on this host, where ${id} runs; specify the directory ` +
      "that contains postgres and initdb, or remove this key";
    warnings.push(source.problem(nodeKeyPath(source, id, ["postgres", "bin_dir"]), message));
  }
  return warnings;
}

/** An easily overlooked artifact of pasting or templating: a pattern for the line, and the error message. */
type PasteArtifact = readonly [RegExp, string];

const SPACE: PasteArtifact = [
  /^\s*[\u00a0\u2000-\u200b\u202f\u3000]|[:,[{-][\u00a0\u2000-\u200b\u202f\u3000]/,
  "non-ASCII space character, probably pasted from a web page or word processor; replace it with a regular space",
];
const PASTE_ARTIFACTS: readonly PasteArtifact[] = [
  SPACE,
  [/^\s*```/, "Markdown code fence, probably pasted by accident; remove this line"],
  [/^\s*\{[{%]|[:,]\s*\{\{/, "unexpanded template placeholder; run the template tool first, or write the value"],
];
const TYPOGRAPHIC_QUOTES = /[\u201c\u201d\u201e\u2018\u2019]/;

/** An artifact on a line with an error is reported instead of all errors, since it also causes those on other lines. */
export function explainPasteArtifacts(source: ConfigSource, problems: readonly Problem[]): readonly Problem[] {
  const causes = problems.flatMap((problem) => {
    // If a line is indented with such spaces, the parser reports the error on the next line.
    const above = problem.path === "" && SPACE[0].test(source.line(problem.line - 1)) ? problem.line - 1 : problem.line;
    const line = source.line(above);
    const artifact = PASTE_ARTIFACTS.find(([pattern]) => pattern.test(line));
    if (artifact === undefined) return [];
    const [pattern, message] = artifact;
    return [{ ...problem, line: above, column: line.search(pattern) + 1, path: "", message }];
  });
  if (causes.length > 0) return causes;
  return problems.map((problem) => {
    // Typographic quotes became part of the rejected value.
    if (!TYPOGRAPHIC_QUOTES.test(problem.message)) return problem;
    return { ...problem, message: `${problem.message.split("; ")[0]}; use straight quotes (") or no quotes` };
  });
}
