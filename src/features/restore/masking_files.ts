/** Reads the masking files, and checks that they are the ones that the node's configuration file lists. */

import { createHash } from "node:crypto";
import { access, constants } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { ClusterConfig, MaskingFile, NodeConfig } from "../../config/cluster_config.js";
import { loadConfig } from "../../config/load.js";
import { Failure } from "../../core/failure.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { InvalidEncoding, readUserText } from "../../platform/user_text.js";
import { describeMasking, notLoaded } from "./decide/masking.js";

export type MaskedNode = Pick<NodeConfig, "id" | "masking">;

export function isMasked({ masking = [] }: MaskedNode): boolean {
  return masking.length > 0;
}

export async function readSql({ id }: MaskedNode, { file }: MaskingFile): Promise<string> {
  const sql = await readUserText(file).catch((error: unknown) => {
    const failure = `could not read a masking file on ${id}`;
    if (error instanceof InvalidEncoding)
      throw new Failure(error.code, `${failure}: ${error.reason}`, { hint: error.hint });
    throw new Failure("masking_unreadable", `${failure}: ${errorMessage(error)}`, {
      hint: "make it readable for the user of PostgreSQL on every data node",
    });
  });
  // A failed transfer or a full disk leaves such a file.
  if (sql.trim() !== "") return sql;
  throw new Failure("masking_empty", `the masking file ${file} on ${id} is empty`, {
    hint: "copy it again. If it is meant to do nothing, put a comment in it",
  });
}

/** The SHA-256 digest of each file's text, by its path. @throws if one cannot be read. */
export async function digestMaskingFiles(node: MaskedNode): Promise<{ file: string; digest: string }[]> {
  const digestOf = async (each: MaskingFile) => ({
    file: each.file,
    digest: createHash("sha256")
      .update(await readSql(node, each))
      .digest("hex"),
  });
  return Promise.all((node.masking ?? []).map(digestOf));
}

interface Sidecar {
  readonly config: Pick<ClusterConfig, "file">;
  readonly node: Pick<NodeConfig, "id" | "masking" | "restore_from">;
}

/**
 * Returns the line for a confirmation, or null without files.
 * @throws if a file cannot be read, or the sidecar has not loaded what its configuration file specifies.
 */
export async function reviewMasking(sidecar: Sidecar): Promise<string | null> {
  const { node } = sidecar;
  await requireLoaded(sidecar);
  await digestMaskingFiles(node);
  return isMasked(node) ? `masked before anyone can connect, with ${describeMasking(node.masking)}` : null;
}

async function requireLoaded({ config: { file }, node }: Sidecar): Promise<void> {
  // A file that only root may read is compared by the command alone.
  const isDenied = (error: unknown) => hasCode(error, "EACCES");
  if (await access(file, constants.R_OK).then(() => false, isDenied)) return;
  const loaded = await loadConfig({ file, env: process.env, secrets: "skip" });
  const wanted = loaded.kind === "loaded" ? loaded.config.nodes.find(({ id }) => id === node.id) : undefined;
  if (wanted === undefined)
    throw new Failure("invalid_config", `could not read the masking of ${node.id} from ${file}`, {
      hint: `run quorate config check on ${node.id}, and correct the file`,
    });
  const key = (["masking", "restore_from"] as const).find((each) => !isDeepStrictEqual(wanted[each], node[each]));
  if (key === undefined) return;
  const values = key === "masking" ? { file: wanted.masking, loaded: node.masking } : "restore_from";
  const { code, reason, next_step } = notLoaded(node.id, file, values);
  throw new Failure(code, reason, { hint: next_step });
}
