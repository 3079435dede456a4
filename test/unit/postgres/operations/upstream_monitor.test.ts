import { expect, test } from "vitest";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import { UpstreamMonitor } from "../../../../src/postgres/operations/upstream_monitor.js";
import type { ServerAddress } from "../../../../src/postgres/session/server_address.js";

function createMonitor(address: ServerAddress, resolve: () => Promise<unknown> = () => Promise.resolve()) {
  const observed = {
    nowMs: 0,
    followed: { leader: "n1" } as { leader: string } | null,
    taken: [] as ServerAddress[],
    problems: [] as readonly Problem[],
  };
  const monitor = new UpstreamMonitor({
    nowMs: () => observed.nowMs,
    followed: () => observed.followed,
    addressOf: () => address,
    redirect: (_, fallback) => void observed.taken.push(fallback),
    reportProblems: (_, problems) => {
      observed.problems = problems;
    },
    resolve,
  });
  /** Polls once per second for the given number of seconds. */
  const poll = async (streaming: boolean, seconds: number) => {
    for (let i = 0; i < seconds; i += 1) {
      observed.nowMs += 1_000;
      monitor.observe(streaming);
    }
    await new Promise(setImmediate);
  };
  return { observed, poll };
}

const knownAddress = { host: "db1", port: 5432, known: { ip: "10.0.0.1", current: true } };

test("falls back to the host name if streaming from the leader's known IP address fails", async () => {
  const { observed, poll } = createMonitor(knownAddress);
  await poll(true, 60);
  await poll(false, 4);
  expect(observed.taken).toEqual([]);
  await poll(false, 2);
  expect(observed.taken).toEqual([{ ...knownAddress, known: { ip: "10.0.0.1", current: false } }]);
});

test("restarts the timeout for each follow request", async () => {
  const { observed, poll } = createMonitor(knownAddress);
  await poll(false, 4);
  observed.followed = { leader: "n1" };
  await poll(false, 4);
  observed.followed = null;
  await poll(false, 60);
  expect(observed.taken).toEqual([]);
});

test("reports an unresolvable host name until the follower streams", async () => {
  const fails = () => Promise.reject(new Error("getaddrinfo EAI_AGAIN db1"));
  const { observed, poll } = createMonitor({ host: "db1", port: 5432 }, fails);
  await poll(false, 6);
  expect(observed.problems).toEqual([
    {
      code: "name_unresolved",
      text: expect.stringContaining("getaddrinfo EAI_AGAIN db1"),
      next: expect.stringContaining("/etc/hosts"),
    },
  ]);
  await poll(true, 1);
  expect(observed.problems).toEqual([]);
});

test("reports no DNS problem if the IP address is known or configured", async () => {
  for (const address of [knownAddress, { host: "10.0.0.1", port: 5432 }]) {
    const { observed, poll } = createMonitor(address, () => Promise.reject(new Error("unused")));
    await poll(false, 60);
    expect(observed.problems).toEqual([]);
  }
});
