/** The leader's part, for one term. It lists the buffers only on request, and only if they have changed. */
import { errorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import { deadlineAfter, withTimeout } from "../../../platform/polling.js";
import type { Instance } from "../../../postgres/server/instance.js";
import { MAIN_DATABASE, OPTIONAL_WORK } from "../../../postgres/session/local_connector.js";
import { oneRow } from "../../../postgres/session/runner.js";
import { BUFFER_BYTES_MIN, INTERVAL_MS, isOutdated, listToServe, pauseAfterWork } from "../decide.js";
import type { HotPagesRequest, HotPagesResponse, PageList } from "../schema.js";
import { listBuffers } from "./buffers.js";
import { type NoList, partOf } from "./transfer.js";

const RESPONSE_MS = 5_000;
const TIMEOUT_MS_PER_GB = 10_000;

const BUFFER_USE = `
  select pg_size_bytes(current_setting('shared_buffers'))::float8 as bytes, buffers_alloc::float8 as allocations
    from pg_stat_bgwriter`;

export class Publisher {
  private own: PageList | null = null;
  private allocations = 0;
  private whyNone: NoList = { kind: "pending" };
  private readonly startedMs = performance.now();
  private due = deadlineAfter(0);
  private readonly refreshes = new Periodic(() => this.refresh(), { pauseMs: () => null });

  /** @param inherited the last list that this node had before the term. */
  constructor(
    readonly instance: Instance,
    private inherited: PageList | null,
  ) {
    // Clients reconnect and standbys rejoin first.
    if (inherited !== null) this.due = deadlineAfter(INTERVAL_MS);
  }

  get list(): PageList | null {
    return listToServe(this.own, this.inherited, performance.now() - this.startedMs);
  }

  async respond(request: HotPagesRequest): Promise<HotPagesResponse> {
    if (request.part === 0 && this.due.hasPassed()) await withTimeout(this.refreshes.run(), RESPONSE_MS, () => null);
    const { list } = this;
    if (list === this.own) this.inherited = null;
    // An outdated list is better than none, but a standby that has it must report the failure.
    if (list === null || (list.id === request.known && this.whyNone.kind !== "pending")) return this.whyNone;
    return partOf(list, request);
  }

  private async refresh(): Promise<void> {
    const startedMs = performance.now();
    let workMs = 0;
    try {
      const use = await oneRow<{ bytes: number; allocations: number }>(this.instance.background, BUFFER_USE);
      this.whyNone = { kind: use.bytes < BUFFER_BYTES_MIN ? "not_needed" : "pending" };
      if (use.bytes < BUFFER_BYTES_MIN) return;
      if (this.own !== null && !isOutdated(this.own, use.allocations - this.allocations)) return;
      const sizeGb = use.bytes / 2 ** 30;
      const statementTimeoutMs = Math.ceil(sizeGb + 2) * TIMEOUT_MS_PER_GB;
      const options = { ...OPTIONAL_WORK, database: MAIN_DATABASE, statementTimeoutMs };
      this.own = await this.instance.withSession(listBuffers, options);
      this.allocations = use.allocations;
      // Any longer time was spent waiting, and must not postpone the next list by hours.
      workMs = Math.min(performance.now() - startedMs, 250 * sizeGb);
    } catch (error) {
      const reason = `could not list the primary's hot pages: ${errorMessage(error).slice(0, 500)}`;
      this.whyNone = { kind: "unavailable", reason };
    } finally {
      this.due = deadlineAfter(pauseAfterWork(workMs));
    }
  }
}
