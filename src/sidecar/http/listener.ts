/**
 * Keeps the HTTP port open while a reload replaces the sidecar inside its process. A supervisor that probes `/liveness`,
 * such as the kubelet, would otherwise count the reload as a failure, and a load balancer would close its sessions.
 */

import type { Server } from "node:net";
import type { HttpResponse, Request } from "./connection.js";
import { METHODS } from "./routes.js";
import { RequestScheduler } from "./scheduling.js";
import { HttpServer, type HttpServerOptions } from "./server.js";

/** A reload that takes longer has hung, which `/liveness` must report. */
const RELOAD_MAX_MS = 60_000;

const RECENT_URLS_MAX = 64;

/** Health checks that passed before the main loop stopped, for a planned restart, a reload or a slow write. */
export interface HeldResponses {
  readonly passing: readonly string[];
  readonly body: string;
}

export type ListenerOptions = Omit<HttpServerOptions, "scheduler">;

export class HttpListener {
  readonly scheduler = new RequestScheduler();
  private current: { readonly server: HttpServer; readonly address: string } | null = null;
  private handleRequest: ListenerOptions["handleRequest"] | null = null;
  private https: ListenerOptions["https"];
  private reloadingSinceMs: number | null = null;
  /** The URLs of the latest successful requests, oldest first. */
  readonly recentUrls = new Set<string>();
  /** Takes precedence over the routes until the next sidecar serves. Returns null unless the results are still true. */
  held: (() => HeldResponses | null) | null = null;

  constructor(private readonly nowMs = () => performance.now()) {}

  /** Serves the routes of a sidecar that has started, and ends a reload. @param options null if it has no HTTP port. */
  async serve(options: ListenerOptions | null): Promise<void> {
    this.reloadingSinceMs = null;
    this.held = null;
    const address = `${options?.host} ${options?.port}`;
    if (this.current?.address !== address) await this.close();
    this.handleRequest = options?.handleRequest ?? null;
    this.https = options?.https;
    if (options === null || this.current !== null) return;
    const server = new HttpServer({
      ...options,
      scheduler: this.scheduler,
      https: () => this.https?.() ?? null,
      handleRequest: (r) => this.respond(r),
    });
    this.current = { server, address };
    await server.start();
  }

  get socket(): Server | null {
    return this.current?.server.socket ?? null;
  }

  beginReload(): void {
    this.reloadingSinceMs = this.nowMs();
  }

  /** Called when a sidecar has stopped. The port stays open only during a reload. */
  async release(): Promise<void> {
    this.handleRequest = null;
    if (this.reloadingSinceMs === null) await this.close();
  }

  async close(): Promise<void> {
    const { current } = this;
    this.current = null;
    await current?.server.close();
  }

  private heldResponse({ method, url }: Request): HttpResponse | undefined {
    const held = this.held?.();
    if (held == null || !METHODS.includes(method) || !held.passing.includes(url)) return undefined;
    return { status: 200, type: "application/json", body: held.body };
  }

  private remember(url: string): void {
    this.recentUrls.delete(url);
    const [oldest] = this.recentUrls.add(url);
    if (oldest !== undefined && this.recentUrls.size > RECENT_URLS_MAX) this.recentUrls.delete(oldest);
  }

  private async respond(request: Request): Promise<HttpResponse> {
    const { handleRequest } = this;
    const response = this.heldResponse(request) ?? (await handleRequest?.(request));
    if (response?.status === 200) this.remember(request.url);
    // A request that arrived just before the reload may have waited for the main loop, which has ended since.
    else if (this.handleRequest !== null && this.handleRequest !== handleRequest) return this.respond(request);
    const isReloading = this.reloadingSinceMs !== null && this.nowMs() - this.reloadingSinceMs < RELOAD_MAX_MS;
    const isAlive = isReloading && request.url.split("?", 1)[0]?.includes("liveness") === true;
    if (response !== undefined && (response.status === 200 || !isAlive)) return response;
    const body = JSON.stringify({ state: "unknown", error: "the sidecar is reloading its configuration" });
    return { status: isAlive ? 200 : 503, type: "application/json", body };
  }
}
