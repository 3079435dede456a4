import { afterEach, expect, test } from "vitest";
import { isUnsupportedVersion } from "../../../src/core/releases.js";
import { recruitRequest, recruitResult } from "../../../src/grpc/wire/nodes.js";
import { readByProto, writeByProto } from "./proto_files.js";
import {
  address,
  closeAll,
  createPeer,
  freePort,
  LONG_TIMEOUTS,
  RECRUIT,
  recruit,
  sampleStatus,
  senderOf,
  until,
} from "./test_peers.js";

afterEach(closeAll);

const ENVELOPE = { cluster: "shop", protocol: { min: 1, max: 1 }, sender: senderOf("n1"), to: "n2" };

function statusWith(version: string | undefined) {
  const { quorateVersion: _, ...facts } = sampleStatus("n2").facts;
  return sampleStatus("n2", { facts: version === undefined ? facts : { ...facts, quorateVersion: version } });
}

test("only the releases before 0.8.0 are unsupported", () => {
  const versions = ["0.1.0", "0.7.9", "0.8.0", "0.9.0-dev", "0.10.0", "0.70.0", "1.0.0", "10.1.0"];
  expect(versions.filter(isUnsupportedVersion)).toEqual(["0.1.0", "0.7.9"]);
});

test.for([
  ["0.7.0", "0.7.0"],
  [undefined, "0.1.0"],
] as const)("a sidecar that reports the version %s is unreachable until it is upgraded", async ([sent, version]) => {
  const [port1, port2, timings] = [await freePort(), await freePort(), LONG_TIMEOUTS];
  const n1 = createPeer({ id: "n1", port: port1, peers: [address("n2", port2)], timings });
  const n2 = createPeer({ id: "n2", port: port2, peers: [address("n1", port1)], timings, protocol: ENVELOPE.protocol });
  n1.transport.publish(sampleStatus("n1"));
  n2.transport.publish(statusWith(sent));
  await n2.transport.start();
  await n1.transport.start();
  await until("the loss of n2", () => n1.of("peer_lost").some(({ arrival }) => arrival.unsupportedVersion === version));
  await until("a status from n1", () => n2.of("peer_status").length > 0);
  recruit(n1, "n2");
  recruit(n2, "n1");
  await until("both results", () => [n1, n2].every((peer) => peer.of("recruit_result").length > 0));
  expect([n1, n2].map((peer) => peer.first("recruit_result").result.ok)).toEqual(["unreachable", false]);
  expect([...n1.of("peer_status"), ...n1.of("recruit"), ...n2.of("recruit")]).toEqual([]);

  n2.transport.publish(statusWith("0.8.0"));
  await until("a status from n2", () => n1.of("peer_status").length > 0);
  recruit(n1, "n2");
  recruit(n2, "n1");
  await until("both requests", () => [n1, n2].every((peer) => peer.of("recruit").length > 0));
});

test("a Recruit that arrives before the first status is rejected if its coordinator ignores partial records", () => {
  const wire = readByProto("RecruitRequest", recruitRequest.encode(ENVELOPE, RECRUIT));
  const bytes = writeByProto("RecruitRequest", { ...wire, acceptsUnreplayed: undefined });
  expect(recruitRequest.decode(bytes)).toMatchObject({ ok: false, code: "missing", field: "accepts_unreplayed" });
});

test("a reply without fenced_until proves no fencing", () => {
  const { replayLsn: _, ...status } = sampleStatus("n1");
  const answer = { ...status, leases: [], fencedUntil: 7n };
  const wire = readByProto("RecruitResponse", recruitResult.encode(ENVELOPE, { ok: true, answer }));
  const bytes = writeByProto("RecruitResponse", {
    ...wire,
    answer: { ...(wire.answer as object), fencedUntil: undefined },
  });
  expect(recruitResult.decode(bytes)).toMatchObject({ value: { body: { answer: { fencedUntil: 0n } } } });
});
