import { expect, test } from "vitest";
import type { Trouble } from "../../../src/core/messages/postgres_facts.js";
import { UpstreamWatch } from "../../../src/postgres/operations/upstream_watch.js";
import type { Place } from "../../../src/postgres/session/place.js";

function watched(place: Place, resolve: () => Promise<unknown> = () => Promise.resolve()) {
  const seen = {
    nowMs: 0,
    followed: { leader: "n1" } as { leader: string } | null,
    taken: [] as Place[],
    troubles: [] as readonly Trouble[],
  };
  const watch = new UpstreamWatch({
    nowMs: () => seen.nowMs,
    followed: () => seen.followed,
    placeOf: () => place,
    take: (_, way) => void seen.taken.push(way),
    troubles: (_, told) => {
      seen.troubles = told;
    },
    resolve,
  });
  /** Polls once per second for the given number of seconds. */
  const look = async (streaming: boolean, seconds: number) => {
    for (let i = 0; i < seconds; i += 1) {
      seen.nowMs += 1_000;
      watch.seen(streaming);
    }
    await new Promise(setImmediate);
  };
  return { seen, look };
}

const here = { host: "db1", port: 5432, known: { ip: "10.0.0.1", current: true } };

test("falls back to the host name if streaming from the leader's known IP address fails", async () => {
  const { seen, look } = watched(here);
  await look(true, 60);
  await look(false, 4);
  expect(seen.taken).toEqual([]);
  await look(false, 2);
  expect(seen.taken).toEqual([{ ...here, known: { ip: "10.0.0.1", current: false } }]);
});

test("restarts the timeout for each follow request", async () => {
  const { seen, look } = watched(here);
  await look(false, 4);
  seen.followed = { leader: "n1" };
  await look(false, 4);
  seen.followed = null;
  await look(false, 60);
  expect(seen.taken).toEqual([]);
});

test("reports an unresolvable host name until the follower streams", async () => {
  const fails = () => Promise.reject(new Error("getaddrinfo EAI_AGAIN db1"));
  const { seen, look } = watched({ host: "db1", port: 5432 }, fails);
  await look(false, 6);
  expect(seen.troubles).toEqual([
    {
      code: "name_unresolved",
      text: expect.stringContaining("getaddrinfo EAI_AGAIN db1"),
      next: expect.stringContaining("/etc/hosts"),
    },
  ]);
  await look(true, 1);
  expect(seen.troubles).toEqual([]);
});

test("reports no DNS problem if the IP address is known or configured", async () => {
  for (const place of [here, { host: "10.0.0.1", port: 5432 }]) {
    const { seen, look } = watched(place, () => Promise.reject(new Error("unused")));
    await look(false, 60);
    expect(seen.troubles).toEqual([]);
  }
});
