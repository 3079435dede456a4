import { spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { expect, type TestOptions } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { skipUnless } from "../../support/runner/skip.js";
import { HEAL_MS } from "./cluster.js";
import { waitFor } from "./waiting.js";

/** Listing the link types opens the interface, but captures nothing. */
export function needsTcpdump(): TestOptions {
  const { status } = spawnSync("tcpdump", ["-i", "lo", "-L"], { stdio: "ignore" });
  return skipUnless(status === 0, "needs tcpdump, and the privilege to capture packets");
}

/** Returns every packet on these loopback TCP ports while `during` runs. */
export async function capture(ports: readonly number[], during: () => Promise<unknown>): Promise<Buffer> {
  const udp = createSocket("udp4").bind(0, HOST);
  await once(udp, "listening");
  const { port: udpPort } = udp.address();
  const filter = `host ${HOST} and (${[...ports.map((port) => `tcp port ${port}`), `udp port ${udpPort}`].join(" or ")})`;
  const options = ["-i", "lo", "-p", "-n", "-B", "131072", "-U", "-w", "-"];
  const tcpdump = spawn("tcpdump", [...options, filter], { stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(tcpdump, "close");
  const chunks: Buffer[] = [];
  let messages = "";
  tcpdump.stdout.on("data", (chunk: Buffer) => chunks.push(chunk));
  tcpdump.stderr.on("data", (chunk: Buffer) => {
    messages += chunk;
  });
  /** Packets are written in order, so all earlier ones have been written once this one appears. */
  const untilCaptured = (token: string) =>
    waitFor("tcpdump to write a packet", HEAL_MS, () => {
      udp.send(token, udpPort, HOST);
      return Buffer.concat(chunks).includes(token);
    });
  try {
    await untilCaptured(randomUUID());
    await during();
    await untilCaptured(randomUUID());
  } finally {
    udp.close();
    tcpdump.kill("SIGTERM");
    await closed;
  }
  expect(messages).toMatch(/^0 packets dropped by kernel/m);
  return Buffer.concat(chunks);
}
