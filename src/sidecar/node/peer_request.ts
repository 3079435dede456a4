/** Calls the RPC of a feature on another sidecar. */
import { Failure } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { type JsonRpc, jsonCall, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { NodeContext } from "./service.js";

/** @throws Failure `no_response`. */
export async function callPeer<Request, Response>(
  { core, config, certificates }: NodeContext,
  peer: { readonly id: string; readonly deadlineMs: number; readonly detectMs: number },
  rpc: JsonRpc<Request, Response>,
  request: Request,
  signal: AbortSignal,
): Promise<Response> {
  const { id } = peer;
  const address = core.transport.reachedAt(id);
  const dataDir = lookUp(core.state?.volatile.peers, id)?.status?.facts.dataDir;
  if (address === null || dataDir === undefined) throw new Failure("no_response", `${id} is unreachable`);
  const target = { ...address, ...peer, dataDir, cluster: config.cluster, tls: certificates?.current() ?? null };
  const reply = await sendAdminRequest(target, jsonCall(rpc.method), JSON.stringify(request), signal);
  signal.throwIfAborted();
  if (reply.ok) return rpc.response.parse(JSON.parse(reply.result), { jitless: true });
  throw new Failure("no_response", `request to ${id} failed: ${reply.reason}`);
}
