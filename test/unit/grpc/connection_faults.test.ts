import { createServer } from "node:net";
import { describe, expect, test } from "vitest";
import { fetchStatus } from "../../../src/grpc/admin_client.js";
import { describeConnectionError } from "../../../src/grpc/channel.js";

const wrapped = (lastError: string) => `No connection established. Last error: ${lastError}. Resolution note: `;

describe("connection error messages", () => {
  test.each([
    [
      wrapped("Error: connect ECONNREFUSED 10.0.0.2:7432"),
      "connection failed: connection refused by 10.0.0.2:7432 (the sidecar is not running or uses another port)",
    ],
    [
      wrapped("Error: connect EHOSTUNREACH 10.0.0.2:7432"),
      "connection failed: no route to 10.0.0.2:7432 (check the host and the network)",
    ],
    [
      wrapped("Error: connect ECONNREFUSED ::1:7432"),
      "connection failed: connection refused by ::1:7432 (the sidecar is not running or uses another port)",
    ],
    [
      wrapped("Failed to connect (2026-11-22T11:05:08.775Z)"),
      "connection failed: connection closed immediately (check that a sidecar listens on this port and whether it requires `tls`)",
    ],
    [
      "Name resolution failed for target dns:db2.example:7432",
      "connection failed: could not resolve host name db2.example (check the host name and DNS)",
    ],
    [wrapped("Error: something new"), "connection failed: something new"],
    ["this sidecar is stopping", "connection failed: this sidecar is stopping"],
  ])("%s", { tags: ["wording"] }, (details, message) => {
    expect(describeConnectionError(details)).toBe(message);
  });

  test("describes the real gRPC error for a port without a listener", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await new Promise((resolve) => server.once("listening", resolve));
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    await new Promise((resolve) => server.close(resolve));
    expect(
      await fetchStatus({ node: "n1", host: "127.0.0.1", port, cluster: "shop", deadlineMs: 3000, tls: null }),
    ).toEqual({
      ok: false,
      refused: false,
      reason: describeConnectionError(`connect ECONNREFUSED 127.0.0.1:${port}`),
    });
  });
});
