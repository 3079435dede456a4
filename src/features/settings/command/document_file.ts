/** Reads the settings of `config apply` and `config edit` from a file or from standard input. */

import type { AdminContext } from "../../../admin_client/context.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { documentOf } from "../../../config/cluster_settings.js";
import { loadConfig } from "../../../config/load.js";
import { BYTES_MAX, decodeText } from "../../../config/text.js";
import type { SettingsDocument } from "../../../core/messages/cluster_settings.js";
import { readAtMost } from "../../../platform/tls/files.js";
import { invalidFile, parseDocumentText } from "../text/document.js";

export interface DocumentFile {
  readonly document: SettingsDocument;
  /** For a whole quorate.yaml, the parameters that cannot be cluster-wide, and `hba` if it contains a secret. */
  readonly leftOut: readonly string[];
}

const refuseFile = (file: string, message: string, line = 1) =>
  invalidFile([{ file, line, column: 1, path: "", message }]);

/** Standard input is read as a stream, because /dev/stdin cannot be opened if it is a socket. */
async function readStream(stream: AsyncIterable<Uint8Array>): Promise<Buffer | null> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > BYTES_MAX) return null;
  }
  return Buffer.concat(chunks);
}

export async function readDocumentText(file: string, stream?: AsyncIterable<Uint8Array>): Promise<string> {
  const reading = stream === undefined ? readAtMost(file, BYTES_MAX) : readStream(stream);
  const bytes = await reading.catch((error: Error) => {
    throw refuseFile(file, `could not read the file: ${error.message}`);
  });
  if (bytes === null) throw refuseFile(file, "the file is larger than 1 MB, too large for settings");
  const read = decodeText(bytes);
  if (read.kind === "refused") throw refuseFile(file, read.message, read.line);
  return read.text;
}

/** Accepts the output of `config show`, or a whole quorate.yaml of this cluster. */
export async function parseDocumentFile(
  { env }: Pick<AdminContext, "env">,
  { cluster }: Pick<ClusterConfig, "cluster">,
  file: string,
  text: string,
): Promise<DocumentFile> {
  const parsed = parseDocumentText(file, text);
  if (parsed.kind === "document") return { document: parsed.document, leftOut: [] };
  // A failed command in a pipeline must not reset the cluster.
  if (parsed.kind === "empty")
    throw refuseFile(file, "the file is empty; to remove all settings, write `settings: {}`");
  const loaded = await loadConfig({ file, text, env, secrets: "skip" });
  if (loaded.kind === "refused") throw invalidFile(loaded.problems);
  if (loaded.config.cluster !== cluster)
    throw refuseFile(file, `the file is for cluster ${loaded.config.cluster}, not ${cluster}; select that with -c`);
  const { document, leftOut } = documentOf(loaded.config);
  return { document, leftOut: leftOut.map(({ setting }) => setting) };
}
