/** Resolves host names for all connections of a process: design/replication.md#host-name-resolution */
import { lookup } from "node:dns/promises";
import { isIP, type LookupFunction, Socket } from "node:net";
import { withTimeout } from "./polling.js";

/** How long a new lookup may take before the previous result is used instead. */
const FRESH_WAIT_MS = 250;
/** A result is reused without a lookup for as long as it took to obtain, within these limits. */
const REUSE_MS = { min: 50, max: 5_000 };
/** A DNS server that is down costs each lookup 5 s by default, and libuv runs two lookups at a time. */
const FIRST_LOOKUP_MS = 30_000;
/** Just below the shortest timeout that resolv.conf allows. */
const SLOW_MS = 900;

export const SLOW_DNS_HINT =
  "check that every DNS server in /etc/resolv.conf responds, or add the host names to /etc/hosts";

interface Result {
  readonly outcome: readonly string[] | Error;
  readonly tookMs: number;
  readonly endedMs: number;
}

interface PendingLookup {
  readonly result: Promise<Result>;
  readonly startedMs: number;
}

export interface SlowLookup {
  readonly host: string;
  readonly tookMs: number;
}

/**
 * A lookup cannot be canceled, and may outlast the connection attempt that needed it. Each name therefore has at most
 * one, whose result is kept for the next attempt.
 */
export class HostResolver {
  private readonly results = new Map<string, Result>();
  private readonly pending = new Map<string, PendingLookup>();

  constructor(private readonly query: (host: string) => Promise<readonly string[]>) {}

  /** Returns the IP addresses from a new lookup, or the previous result if that lookup is slow. */
  async resolve(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return [host];
    const { outcome } = await this.resultFor(host);
    if (outcome instanceof Error) throw outcome;
    return outcome;
  }

  /**
   * Waits for the first lookup of a name, so that a connection timeout can start afterwards. Never rejects: the
   * connection reports a failure.
   * @param host may also be an IP address or a socket directory.
   */
  async prepare(host: string, signal?: AbortSignal): Promise<void> {
    if (isIP(host) !== 0 || host.startsWith("/") || this.results.has(host) || signal?.aborted) return;
    await new Promise<void>((resolve) => {
      const done = () => {
        signal?.removeEventListener("abort", done);
        resolve();
      };
      signal?.addEventListener("abort", done);
      void this.resultFor(host).then(done);
    });
  }

  /** The last IP addresses of a name whose last or current lookup is slow. Sorted, because DNS servers rotate them. */
  addressesIfSlow(host: string): readonly string[] | undefined {
    const [last, pending] = [this.results.get(host), this.pending.get(host)];
    if (last === undefined || last.outcome instanceof Error) return undefined;
    const pendingMs = pending === undefined ? 0 : performance.now() - pending.startedMs;
    return Math.max(last.tookMs, pendingMs) >= SLOW_MS ? [...last.outcome].sort() : undefined;
  }

  /** The names whose last lookup succeeded, but slowly. */
  slowLookups(): readonly SlowLookup[] {
    return [...this.results]
      .filter(([, { outcome, tookMs }]) => tookMs >= SLOW_MS && !(outcome instanceof Error))
      .map(([host, { tookMs }]) => ({ host, tookMs }));
  }

  /** Measures the slow names again, since established connections cause no lookups. */
  recheckSlowLookups(): void {
    for (const { host } of this.slowLookups()) this.startLookup(host);
  }

  private async resultFor(host: string): Promise<Result> {
    const last = this.results.get(host);
    if (last !== undefined && isReusable(last)) return last;
    const { result, startedMs } = this.startLookup(host);
    const leftMs = startedMs + (last === undefined ? FIRST_LOOKUP_MS : FRESH_WAIT_MS) - performance.now();
    return withTimeout(result, Math.max(0, leftMs), () => last ?? timedOut(host), { ref: false });
  }

  private startLookup(host: string): PendingLookup {
    const running = this.pending.get(host);
    if (running !== undefined) return running;
    const startedMs = performance.now();
    const store = (outcome: Result["outcome"]): Result => {
      const endedMs = performance.now();
      const result = { outcome, endedMs, tookMs: endedMs - startedMs };
      this.pending.delete(host);
      this.results.set(host, result);
      return result;
    };
    const fail = (error: unknown) => store(error instanceof Error ? error : new Error(String(error)));
    const started = { startedMs, result: this.query(host).then(store, fail) };
    this.pending.set(host, started);
    return started;
  }
}

function isReusable({ endedMs, tookMs }: Result): boolean {
  return performance.now() - endedMs < Math.min(Math.max(tookMs, REUSE_MS.min), REUSE_MS.max);
}

function timedOut(host: string): Result {
  const error = new Error(`getaddrinfo ${host}: no response within ${FIRST_LOOKUP_MS / 1000} s`);
  return { outcome: Object.assign(error, { code: "EAI_AGAIN" }), tookMs: FIRST_LOOKUP_MS, endedMs: performance.now() };
}

export const hostResolver = new HostResolver(async (host) =>
  (await lookup(host, { all: true })).map(({ address }) => address),
);

/** The shortest duration is reported, because the others include the wait for a thread. */
export function describeSlowLookups(slow: readonly SlowLookup[]): string {
  const seconds = Math.round(Math.min(...slow.map(({ tookMs }) => tookMs)) / 1000);
  const hosts = slow.map(({ host }) => host).sort();
  return `DNS lookups are slow: resolving ${hosts.join(", ")} took at least ${seconds} s`;
}

/** Returns the `lookup` option of a socket. */
export function socketLookup(resolve = (host: string) => hostResolver.resolve(host)): LookupFunction {
  return (host, options, done) => {
    const succeed = (ips: readonly string[]) => {
      const [all, first = ""] = [ips.map((address) => ({ address, family: isIP(address) })), ips[0]];
      if (options.all === true) done(null, all);
      else done(null, first, isIP(first));
    };
    resolve(host).then(succeed, (error: Error) => done(error, []));
  };
}

/** For the `stream` option of `pg`, which has no `lookup` option. `pg` keeps the name for TLS verification. */
export class ResolvingSocket extends Socket {
  constructor(private readonly lookup = socketLookup()) {
    super();
  }

  /** `pg` calls it with a port and a host, or with the path of a Unix socket. */
  override connect(...[port, host]: unknown[]): this {
    if (host === undefined) return super.connect(String(port));
    return super.connect({ port: Number(port), host: String(host), lookup: this.lookup });
  }
}
