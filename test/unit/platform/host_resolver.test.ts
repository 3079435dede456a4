import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { HostResolver } from "../../../src/platform/host_resolver.js";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] }));
afterEach(() => void vi.useRealTimers());

function setUp(delayMs: number) {
  const dns = { delayMs, address: "10.0.0.1" as string | null, queries: 0 };
  const resolver = new HostResolver(async () => {
    dns.queries += 1;
    await new Promise((resolve) => setTimeout(resolve, dns.delayMs));
    if (dns.address === null) throw Object.assign(new Error("no such name"), { code: "ENOTFOUND" });
    return [dns.address];
  });
  /** Starts an attempt, and returns its address or error code after this time. */
  const attempt = async (ms: number) => {
    const result = resolver.resolve("db1").then(String, ({ code }) => code);
    await vi.advanceTimersByTimeAsync(ms);
    return Promise.race([result, "pending"]);
  };
  return { dns, resolver, attempt };
}

test("attempts share one slow lookup, and the next one gets its result", async () => {
  const { dns, resolver, attempt } = setUp(5_000);
  expect([await attempt(2_000), await attempt(2_000)]).toEqual(["pending", "pending"]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect([await attempt(0), dns.queries]).toEqual(["10.0.0.1", 1]);
  expect(resolver.slowLookups()).toEqual([{ host: "db1", tookMs: 5_000 }]);
  dns.delayMs = 1;
  resolver.recheckSlowLookups();
  await vi.advanceTimersByTimeAsync(1);
  expect([resolver.slowLookups(), resolver.addressesIfSlow("db1")]).toEqual([[], undefined]);
});

test("with fast DNS, the next attempt notices a changed, removed or new record", async () => {
  const { dns, attempt } = setUp(2);
  for (const address of ["10.0.0.1", "10.0.0.2", null, "10.0.0.3"]) {
    dns.address = address;
    expect(await attempt(100)).toBe(address ?? "ENOTFOUND");
  }
});

test("when DNS becomes slow, the last address is used until the new one arrives", async () => {
  const { dns, resolver, attempt } = setUp(2);
  await attempt(100);
  Object.assign(dns, { delayMs: 5_000, address: "10.0.0.2" });
  expect(await attempt(1_000)).toBe("10.0.0.1");
  expect(resolver.addressesIfSlow("db1")).toEqual(["10.0.0.1"]);
  expect([await attempt(4_000), await attempt(0)]).toEqual(["10.0.0.1", "10.0.0.2"]);
});

test("a lookup that hangs is awaited only once, and the wait can be canceled", async () => {
  const { dns, resolver, attempt } = setUp(150_000);
  const abort = new AbortController();
  const prepared = resolver.prepare("db1", abort.signal);
  abort.abort();
  await prepared;
  expect([await attempt(30_000), await attempt(1), dns.queries]).toEqual(["EAI_AGAIN", "EAI_AGAIN", 1]);
});

test("IP addresses and socket directories need no lookup", async () => {
  const { dns, resolver } = setUp(5_000);
  await resolver.prepare("/run/postgresql");
  expect([await resolver.resolve("fd00::1"), dns.queries]).toEqual([["fd00::1"], 0]);
});
