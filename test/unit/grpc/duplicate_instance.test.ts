import { afterEach, describe, expect, it } from "vitest";
import {
  address,
  closeAll,
  createPeer,
  freePort,
  HOST,
  LONG_TIMEOUTS,
  recruit,
  sampleStatus,
  type TestPeer,
  until,
} from "./test_peers.js";

afterEach(closeAll);

const n2 = (
  port: number,
  sidecarStart: string,
  n1Port: number,
  change: Parameters<typeof createPeer>[0] | object = {},
) => createPeer({ id: "n2", port, peers: [address("n1", n1Port)], sidecarStart, ...change });

const lastSidecarStart = ({ of }: TestPeer) => of("peer_status").at(-1)?.arrival.status.sidecarStart;
const recruits = ({ of }: TestPeer) => of("recruit").length;

describe("two sidecars with the same name after data_dir was copied", () => {
  it("uses the instance that is a voter, and switches when it stops being one", async () => {
    const [firstPort, oldPort, newPort] = [await freePort(), await freePort(), await freePort()];
    const n1 = createPeer({ id: "n1", port: firstPort, peers: [address("n2", oldPort)] });
    const [oldInstance, newInstance] = [n2(oldPort, "b1", firstPort), n2(newPort, "b2", firstPort)];
    n1.transport.publish(sampleStatus("n1"));
    oldInstance.transport.publish(sampleStatus("n2"));
    newInstance.transport.publish(sampleStatus("n2", { sidecarStart: "b2" }));
    await Promise.all([n1.transport.start(), oldInstance.transport.start()]);
    await until("a status from the old instance", () => lastSidecarStart(n1) === "b1");
    await newInstance.transport.start();
    await until("the new instance to announce its address", () => newInstance.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call to the old instance", () => recruits(oldInstance) === 1);
    expect([lastSidecarStart(n1), recruits(newInstance)]).toEqual(["b1", 0]);
    oldInstance.transport.publish(sampleStatus("n2", { voter: false }));
    await until("a status from the new instance", () => lastSidecarStart(n1) === "b2");
    recruit(n1, "n2");
    await until("a call to the new instance", () => recruits(newInstance) === 1);
    expect(recruits(oldInstance)).toBe(1);
  });

  it("keeps calling a single non-voter at its working address, whichever address it announces", async () => {
    const [firstPort, n2Port, unused] = [await freePort(), await freePort(), await freePort()];
    const n1 = createPeer({ id: "n1", port: firstPort, peers: [address("n2", n2Port)], timings: LONG_TIMEOUTS });
    const behind = n2(n2Port, "b1", firstPort, { address: { host: HOST, port: unused } });
    n1.transport.publish(sampleStatus("n1"));
    behind.transport.publish(sampleStatus("n2", { voter: false }));
    await Promise.all([n1.transport.start(), behind.transport.start()]);
    await until("both nodes to connect", () => lastSidecarStart(n1) === "b1" && behind.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call to n2", () => recruits(behind) === 1);
    expect(n1.of("peer_lost")).toEqual([]);
  });

  it("switches to the new instance even if it announced its address before the old one connected", async () => {
    const [firstPort, oldPort, newPort] = [await freePort(), await freePort(), await freePort()];
    const n1 = createPeer({ id: "n1", port: firstPort, peers: [address("n2", oldPort)] });
    const [oldInstance, newInstance] = [n2(oldPort, "b1", firstPort), n2(newPort, "b2", firstPort)];
    n1.transport.publish(sampleStatus("n1"));
    oldInstance.transport.publish(sampleStatus("n2", { voter: false }));
    newInstance.transport.publish(sampleStatus("n2", { sidecarStart: "b2" }));
    await Promise.all([n1.transport.start(), newInstance.transport.start()]);
    await until("the new instance to announce its address", () => newInstance.of("peer_status").length > 0);
    await oldInstance.transport.start();
    await until("a status from the old instance", () => lastSidecarStart(n1) === "b1");
    await until("a status from the new instance", () => lastSidecarStart(n1) === "b2");
  });

  it("keeps a non-voter that is catching up when the old host is switched on", async () => {
    const [firstPort, oldPort, newPort] = [await freePort(), await freePort(), await freePort()];
    const n1 = createPeer({ id: "n1", port: firstPort, peers: [address("n2", newPort)] });
    const [oldInstance, newInstance] = [n2(oldPort, "b1", firstPort), n2(newPort, "b2", firstPort)];
    n1.transport.publish(sampleStatus("n1"));
    oldInstance.transport.publish(sampleStatus("n2"));
    newInstance.transport.publish(
      sampleStatus("n2", { sidecarStart: "b2", voter: false, role: "follower", leader: "n1", term: 2n }),
    );
    await Promise.all([n1.transport.start(), newInstance.transport.start()]);
    await until("a status from the new instance", () => lastSidecarStart(n1) === "b2");
    await oldInstance.transport.start();
    await until("the old instance to announce its address", () => oldInstance.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call to the new instance", () => recruits(newInstance) === 1);
    expect(n1.of("peer_status").map(({ arrival }) => arrival.status.sidecarStart)).not.toContain("b1");
  });
});
