import { Server, ServerCredentials } from "@grpc/grpc-js";
import { onTestFinished } from "vitest";
import type { Pooler } from "../../../../../src/core/messages/poolers.js";
import { PROTOCOL } from "../../../../../src/grpc/envelope.js";
import { PoolerRegistry } from "../../../../../src/grpc/pooler_registry.js";

export const HOST = "127.0.0.1";

/** Starts the part of a sidecar that pooler agents connect to. */
export async function fakeSidecar() {
  const server = new Server();
  const reports: (readonly Pooler[])[] = [];
  const desk = new PoolerRegistry({
    refusal: () => undefined,
    envelope: () => ({ cluster: "shop", protocol: PROTOCOL, sender: null, to: null }),
    changed: (poolers) => reports.push(poolers),
  });
  desk.serve(server);
  const port = await new Promise<number>((done, fail) =>
    server.bindAsync(`${HOST}:0`, ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? done(bound) : fail(error),
    ),
  );
  onTestFinished(() => server.forceShutdown());
  return { desk, port, reports };
}
