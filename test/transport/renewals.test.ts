import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { NodeStatus } from "../../src/core/messages/nodes.js";
import type { Envelope } from "../../src/transport/envelope.js";
import { LastStatus } from "../../src/transport/wire/last_status.js";
import { type Told, watchUpdate } from "../../src/transport/wire/nodes.js";
import { ASK, GRANT, STATUS, StatusWriter } from "../../src/transport/wire/renewals.js";
import * as any from "./arbitraries.js";
import { sampleStatus } from "./cluster_of_transports.js";
import { fieldNumber } from "./proto_files.js";

const ENVELOPE: Envelope = {
  cluster: "shop",
  protocol: { min: 1, max: 1 },
  sender: { node: "n2", incarnation: "i2", systemIdentifier: null },
  to: null,
};

const NOBODY: Told["others"] = [];
const others = [{ id: "n1", host: "10.0.0.1", port: 7400 }];
const grant = (stampMs: number, leader = "n1") => ({ leader, term: 2n, stampMs, leaseMs: 1178 });
const follower = sampleStatus("n2", { leaseGrant: grant(1000) });

function decoded(bytes: Buffer): NodeStatus {
  const read = watchUpdate.decode(bytes);
  if (!read.ok) throw new Error(read.reason);
  return read.value.body.status;
}

/** The statuses as a peer reads them, and which of them it had to read in full. */
function exchanged(statuses: readonly NodeStatus[], write: (status: NodeStatus) => Buffer) {
  const last = new LastStatus();
  return statuses.map((status) => {
    const bytes = write(status);
    const known = last.read(bytes);
    if (known !== null) return { status: known, full: false };
    last.keep(bytes, decoded(bytes));
    return { status: decoded(bytes), full: true };
  });
}

function written(statuses: readonly NodeStatus[]) {
  const writer = new StatusWriter();
  return exchanged(statuses, (status) => writer.write(() => ENVELOPE, { status, others: NOBODY }).bytes);
}

describe("statuses, one after another", () => {
  it("are spliced by the field numbers of the .proto files", () => {
    expect(STATUS).toBe(fieldNumber("WatchUpdate", "status"));
    expect([ASK, GRANT]).toEqual([fieldNumber("NodeStatus", "leaseAsk"), fieldNumber("NodeStatus", "leaseGrant")]);
  });

  it("earlier versions read the same as before", () => {
    const writer = new StatusWriter();
    fc.assert(
      fc.property(any.envelope, any.nodeStatus, (envelope, status) => {
        const told = { status, others };
        const { bytes } = writer.write(() => envelope, told);
        expect(watchUpdate.decode(bytes)).toEqual(watchUpdate.decode(watchUpdate.encode(envelope, told)));
      }),
    );
  });

  it("if only the lease has changed, only the lease is read, and every status arrives as it was", () => {
    const statuses = [
      follower,
      { ...follower, leaseGrant: grant(1300) },
      { ...follower, leaseGrant: grant(1600) },
      { ...follower, leaseGrant: grant(1600), promise: 3n },
      { ...follower, leaseGrant: null, promise: 3n },
      { ...follower, leaseAsk: { stampMs: 5, leaseMs: 6 }, leaseGrant: null, promise: 3n },
      { ...follower, leaseAsk: { stampMs: 7, leaseMs: 6 }, leaseGrant: null, promise: 3n },
    ];
    const read = written(statuses);
    expect(read.map(({ status }) => status)).toEqual(statuses);
    expect(read.map(({ full }) => full)).toEqual([true, false, false, true, true, true, false]);
  });

  it("what an earlier version writes is read in full", () => {
    const statuses = [follower, { ...follower, leaseGrant: grant(1300) }];
    const read = exchanged(statuses, (status) => watchUpdate.encode(ENVELOPE, { status, others }));
    expect(read).toEqual(statuses.map((status) => ({ status, full: true })));
  });

  it("a grant is news for its leader alone, all else for every node", () => {
    const writer = new StatusWriter();
    const newsFor = (change: Partial<NodeStatus>, places = NOBODY) =>
      writer.write(() => ENVELOPE, { status: { ...follower, ...change }, others: places }).newsFor;
    expect(newsFor({})).toBeNull();
    expect(newsFor({ leaseGrant: grant(1300) })).toBe("n1");
    expect(newsFor({ leaseGrant: grant(1300, "n3") })).toBeNull();
    expect(newsFor({ leaseGrant: grant(1600, "n3"), suspects: 2n })).toBeNull();
    expect(newsFor({ leaseGrant: grant(1900, "n3"), suspects: 2n }, others)).toBeNull();
    const ask = { suspects: 2n, leaseGrant: null };
    expect(newsFor({ ...ask, leaseAsk: { stampMs: 1, leaseMs: 2 } }, others)).toBeNull();
    expect(newsFor({ ...ask, leaseAsk: { stampMs: 2, leaseMs: 2 } }, others)).toBeNull();
  });
});
