import { connect } from "node:net";
import { HOST } from "../../../src/local_cluster/plan.js";

const DEADLINE_MS = 3000;

export interface Probe {
  /** The HTTP status, or 0 if there was no response. */
  readonly code: number;
  readonly startedMs: number;
  readonly endedMs: number;
}

/**
 * Sends a check like HAProxy's `option httpchk METHOD /path`: HTTP/1.0 without headers. Only the status line is read.
 */
export async function probe(port: number, line: string): Promise<Probe> {
  const startedMs = performance.now();
  const text = await new Promise<string>((resolve) => {
    const socket = connect({ host: HOST, port });
    let response = "";
    socket.setTimeout(DEADLINE_MS, () => socket.destroy());
    socket.on("data", (chunk) => {
      response += chunk.toString("latin1");
    });
    socket.on("error", () => undefined);
    socket.once("close", () => resolve(response));
    socket.write(`${line} HTTP/1.0\r\n\r\n`);
  });
  const code = Number(/^HTTP\/1\.\d (\d{3}) /.exec(text)?.[1] ?? 0);
  return { code, startedMs, endedMs: performance.now() };
}

/**
 * Polls the health endpoints of each node. Checks that once a node has reported being the primary, no earlier leader
 * does so again.
 */
export class Prober {
  readonly violations: string[] = [];
  /** The nodes that reported being the primary, in order. */
  readonly primaries: { readonly id: string; readonly endedMs: number }[] = [];
  private readonly ports: ReadonlyMap<string, number>;
  private readonly latest = new Map<string, number>();
  private stopped = false;
  private readonly running: Promise<unknown>;

  constructor(ports: ReadonlyMap<string, number>) {
    this.ports = ports;
    this.running = Promise.all([...ports].map(([id, port]) => this.watch(id, port)));
  }

  /** The nodes whose last response was 200. */
  passing(path: "/primary" | "/replica"): readonly string[] {
    return [...this.ports.keys()].filter((id) => this.latest.get(`${id} ${path}`) === 200).sort();
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.running;
  }

  private async watch(id: string, port: number): Promise<void> {
    while (!this.stopped) {
      for (const path of ["/primary", "/replica"]) {
        const result = await probe(port, `OPTIONS ${path}`);
        this.latest.set(`${id} ${path}`, result.code);
        if (path === "/primary" && result.code === 200) this.recordPrimary(id, result);
      }
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  private recordPrimary(id: string, { startedMs, endedMs }: Probe): void {
    const last = this.primaries.at(-1);
    if (last?.id === id) return;
    // An old leader's response may arrive after its successor's even though it was sent earlier.
    const before = this.primaries.find((earlier) => earlier.id === id);
    if (before !== undefined && last !== undefined && startedMs > last.endedMs)
      this.violations.push(
        `${id} reported being the primary ${Math.round(startedMs - last.endedMs)} ms after ${last.id} did`,
      );
    if (before === undefined) this.primaries.push({ id, endedMs });
  }
}
