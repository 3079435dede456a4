import { afterEach, describe, expect, it } from "vitest";
import {
  address,
  closeAll,
  freePort,
  HOST,
  type Party,
  party,
  recruit,
  sampleStatus,
  until,
} from "./cluster_of_transports.js";

afterEach(closeAll);

const n2 = (port: number, sidecarStart: string, n1Port: number, change: Parameters<typeof party>[0] | object = {}) =>
  party({ id: "n2", port, peers: [address("n1", n1Port)], sidecarStart, ...change });

const startHeard = ({ of }: Party) => of("peer_status").at(-1)?.arrival.status.sidecarStart;
const recruits = ({ of }: Party) => of("recruit").length;

describe("two sidecars with the same name after data_dir was copied", () => {
  it("uses the instance that is a voter, and switches when it stops being one", async () => {
    const [one, old, now] = [await freePort(), await freePort(), await freePort()];
    const n1 = party({ id: "n1", port: one, peers: [address("n2", old)] });
    const [before, after] = [n2(old, "b1", one), n2(now, "b2", one)];
    n1.transport.publish(sampleStatus("n1"));
    before.transport.publish(sampleStatus("n2"));
    after.transport.publish(sampleStatus("n2", { sidecarStart: "b2" }));
    await Promise.all([n1.transport.start(), before.transport.start()]);
    await until("a status from the old instance", () => startHeard(n1) === "b1");
    await after.transport.start();
    await until("the new instance to announce its address", () => after.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call to the old instance", () => recruits(before) === 1);
    expect([startHeard(n1), recruits(after)]).toEqual(["b1", 0]);
    before.transport.publish(sampleStatus("n2", { voter: false }));
    await until("a status from the new instance", () => startHeard(n1) === "b2");
    recruit(n1, "n2");
    await until("a call to the new instance", () => recruits(after) === 1);
    expect(recruits(before)).toBe(1);
  });

  it("keeps calling a single non-voter at its working address, whichever address it announces", async () => {
    const [one, two, unused] = [await freePort(), await freePort(), await freePort()];
    const n1 = party({ id: "n1", port: one, peers: [address("n2", two)] });
    const behind = n2(two, "b1", one, { address: { host: HOST, port: unused } });
    n1.transport.publish(sampleStatus("n1"));
    behind.transport.publish(sampleStatus("n2", { voter: false }));
    await Promise.all([n1.transport.start(), behind.transport.start()]);
    await until("both nodes to connect", () => startHeard(n1) === "b1" && behind.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call to n2", () => recruits(behind) === 1);
    expect(n1.of("peer_lost")).toEqual([]);
  });

  it("switches to the new instance even if it announced its address before the old one connected", async () => {
    const [one, old, now] = [await freePort(), await freePort(), await freePort()];
    const n1 = party({ id: "n1", port: one, peers: [address("n2", old)] });
    const [before, after] = [n2(old, "b1", one), n2(now, "b2", one)];
    n1.transport.publish(sampleStatus("n1"));
    before.transport.publish(sampleStatus("n2", { voter: false }));
    after.transport.publish(sampleStatus("n2", { sidecarStart: "b2" }));
    await Promise.all([n1.transport.start(), after.transport.start()]);
    await until("the new instance to announce its address", () => after.of("peer_status").length > 0);
    await before.transport.start();
    await until("a status from the old instance", () => startHeard(n1) === "b1");
    await until("a status from the new instance", () => startHeard(n1) === "b2");
  });

  it("keeps a non-voter that is catching up when the old host is switched on", async () => {
    const [one, old, now] = [await freePort(), await freePort(), await freePort()];
    const n1 = party({ id: "n1", port: one, peers: [address("n2", now)] });
    const [before, after] = [n2(old, "b1", one), n2(now, "b2", one)];
    n1.transport.publish(sampleStatus("n1"));
    before.transport.publish(sampleStatus("n2"));
    after.transport.publish(
      sampleStatus("n2", { sidecarStart: "b2", voter: false, role: "follower", leader: "n1", term: 2n }),
    );
    await Promise.all([n1.transport.start(), after.transport.start()]);
    await until("a status from the new instance", () => startHeard(n1) === "b2");
    await before.transport.start();
    await until("the old instance to announce its address", () => before.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call to the new instance", () => recruits(after) === 1);
    expect(n1.of("peer_status").map(({ arrival }) => arrival.status.sidecarStart)).not.toContain("b1");
  });
});
