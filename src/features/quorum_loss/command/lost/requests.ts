/** Sends the requests of `quorate lost-commits` to sidecars. */

import { StringDecoder } from "node:string_decoder";
import type * as z from "zod";
import type { Cluster } from "../../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../../admin_client/errors.js";
import { sendJsonRequest } from "../../../../admin_client/sidecars/json_request.js";
import { parseResponse } from "../../../../admin_client/sidecars/status_query.js";
import { LOST_RPC, type LostRequest, type LostResponse, type SavedReport } from "../../schema/lost.js";

const DEADLINE_MS = 30_000;

export type Response<Kind> = Extract<LostResponse, { kind: Kind }>;

/** @throws CommandFailed, with the sidecar's code if it refuses. */
export async function askSidecar<Kind extends LostResponse["kind"]>(
  cluster: Cluster,
  id: string,
  request: LostRequest,
  expected: readonly Kind[],
  deadlineMs = DEADLINE_MS,
): Promise<Response<Kind>> {
  const { config } = cluster;
  const node = config.nodes.find((each) => each.id === id);
  if (node === undefined)
    throw new CommandFailed(EXIT.usage, "unknown_node", `node ${id} is not listed in ${config.file}`);
  return sendJsonRequest(cluster, node, LOST_RPC, request, { expected, deadlineMs });
}

function invalidResponse(id: string): CommandFailed {
  return new CommandFailed(EXIT.failed, "invalid_response", `unrecognized response format from ${id}`);
}

/** Reads a file of a saved report, one piece at a time. */
export async function* readLines<Shape extends z.ZodType>(
  cluster: Cluster,
  { node, incarnation }: SavedReport,
  file: "transactions" | "rows",
  shape: Shape,
): AsyncGenerator<z.output<Shape>, undefined> {
  const decoder = new StringDecoder("utf8");
  let rest = "";
  for (let offset = 0; ;) {
    const { base64 } = await askSidecar(cluster, node, { kind: "read", incarnation, file, offset }, ["bytes"]);
    const bytes = Buffer.from(base64, "base64");
    if (bytes.length === 0) break;
    offset += bytes.length;
    const lines = (rest + decoder.write(bytes)).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const parsed = parseResponse(shape, line);
      if (!parsed.success) throw invalidResponse(node);
      yield parsed.data;
    }
  }
  if (rest !== "") throw invalidResponse(node);
}
