import { randomInt } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { Failure } from "../core/failure.js";

const HOST = "127.0.0.1";
const LOWEST = 10_240;
const EPHEMERAL_DEFAULT = 32_768;
const TRIES_PER_PORT = 100;
const RESERVATIONS_MAX = 256;

/**
 * UDP sockets bound to the port numbers that this process has allocated, oldest first. A TCP port is free while its
 * node is down; the UDP reservation keeps other local clusters, in any process, from taking it.
 */
const reservations: Socket[] = [];

/**
 * Finds free loopback ports below the ephemeral range. Within that range, a client that keeps reconnecting to a stopped
 * server connects to itself about once in ten thousand attempts, and then occupies the server's port.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const highest = await lowestEphemeral();
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries++) {
    if (tries > count * TRIES_PER_PORT)
      throw new Failure(
        "FREE_PORTS_FAILED",
        `could not find ${count} free ports on ${HOST} between ${LOWEST} and ${highest}`,
        { hint: "check which processes listen in that range" },
      );
    const port = randomInt(LOWEST, highest);
    // Reserve first: probing the TCP port could otherwise make another cluster's node fail to bind it.
    if ((await reserve(port)) && (await isFree(port))) ports.push(port);
  }
  return ports;
}

async function lowestEphemeral(): Promise<number> {
  const text = await readFile("/proc/sys/net/ipv4/ip_local_port_range", "latin1").catch(() => "");
  const lowest = Number(text.trim().split(/\s+/)[0]);
  return lowest > LOWEST + 1000 ? lowest : EPHEMERAL_DEFAULT;
}

function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4").unref();
    socket.once("error", () => socket.close(() => resolve(false)));
    socket.bind({ address: HOST, port, exclusive: true }, () => {
      if (reservations.push(socket) > RESERVATIONS_MAX) reservations.shift()?.close();
      resolve(true);
    });
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: HOST, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
