import { connect, type TcpNetConnectOpts } from "node:net";
import { hasCode } from "./errors.js";

/** `accepted` and `refused` both come from the host's kernel, whether or not the listening process runs. */
export type TcpProbeResult = "accepted" | "refused" | "unanswered";

/** Opens a TCP connection and closes it without sending data. Never rejects. */
export function probeTcp(target: TcpNetConnectOpts, timeoutMs: number): Promise<TcpProbeResult> {
  const socket = connect({ ...target, timeout: timeoutMs });
  return new Promise<TcpProbeResult>((resolve) => {
    socket.once("connect", () => resolve("accepted"));
    socket.once("timeout", () => resolve("unanswered"));
    socket.on("error", (error) => resolve(hasCode(error, "ECONNREFUSED") ? "refused" : "unanswered"));
  }).finally(() => socket.destroy());
}
