/** Reports overdue duties, and passes them and the last findings on to the next sidecar. */

import { join } from "node:path";
import * as z from "zod";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { receivedCode } from "../../core/messages/status_codes.js";
import type { State } from "../../core/state/state.js";
import { BackgroundFile } from "../../platform/background_file.js";
import type { Duty, DutyRole } from "../../platform/duties.js";
import { formatDuration } from "../../platform/format.js";
import { Periodic } from "../../platform/periodic.js";
import type { Logger } from "../../platform/telemetry/log.js";
import { InheritedProblems } from "./inherited_problems.js";
import { ledTermOf } from "./node_view.js";
import type { NodeContext, Service } from "./service.js";

const TICK_MS = 1_000;
/** No duty could run while the process was suspended, so a longer gap between two ticks does not count. */
const TICK_MS_MAX = 5_000;

const SCHEMA = z.object({
  overdue: z.array(z.object({ name: z.string(), limitMs: z.number(), reason: z.string() })),
  /** By source. */
  problems: z.record(
    z.string(),
    z.array(
      z.object({ code: z.string().transform<Problem["code"]>(receivedCode), text: z.string(), next: z.string() }),
    ),
  ),
});
type Stored = z.infer<typeof SCHEMA>;

interface Options extends Pick<NodeContext, "duties" | "problems"> {
  readonly environment: Pick<NodeContext["environment"], "stateDir" | "user">;
  readonly role: () => DutyRole;
  readonly logger: Pick<Logger, "info" | "warn">;
}

export function dutyRoleOf(state: State): DutyRole {
  if (ledTermOf(state) !== null) return "leader";
  return state.volatile.following !== null && state.volatile.postgres.streaming ? "follower" : null;
}

export class BackgroundChecks implements Service {
  readonly stopPhase = "after_switchover";
  private readonly ticks = new Periodic(() => this.tick(), { intervalMs: TICK_MS });
  private readonly inherited: InheritedProblems;
  private tickedMs = performance.now();
  private logged: readonly Duty[] = [];

  private constructor(
    private readonly options: Options,
    private readonly file: BackgroundFile<Stored>,
  ) {
    this.inherited = new InheritedProblems(options, file.value.problems);
    options.duties.inherit(file.value.overdue);
    this.report();
  }

  /** Call it before the core's first step, so that the first status has the problems of the previous sidecar. */
  static async open(options: Options): Promise<BackgroundChecks> {
    const file = await BackgroundFile.open<Stored>({
      path: join(options.environment.stateDir, "checks.json"),
      user: options.environment.user,
      schema: SCHEMA,
      empty: { overdue: [], problems: {} },
      warn: (text, err) => options.logger.warn({ err }, text),
    });
    return new BackgroundChecks(options, file);
  }

  start(): void {
    void this.ticks.start().run();
  }

  stop(): Promise<void> {
    void this.ticks.stop();
    this.store();
    return this.file.close();
  }

  /** A follower omits the duties of a leader. */
  ages(): readonly Duty[] {
    const { duties, role } = this.options;
    return duties.all.filter(({ spec }) => spec.scope !== "leader" || role() !== "follower");
  }

  private tick(): void {
    const nowMs = performance.now();
    const elapsedMs = Math.min(nowMs - this.tickedMs, TICK_MS_MAX);
    this.tickedMs = nowMs;
    const role = this.options.role();
    for (const duty of this.options.duties.all) duty.advance(elapsedMs, role);
    this.report();
    this.inherited.advance(role === null ? 0 : elapsedMs);
    this.store();
  }

  private store(): void {
    const overdue = this.options.duties.all.flatMap((duty) => duty.overdue ?? []);
    this.file.set({ overdue, problems: this.inherited.forNextSidecar() });
  }

  private report(): void {
    const { duties, problems, logger } = this.options;
    const overdue = duties.all.filter((duty) => duty.overdue !== null);
    if (overdue.length === 0 && this.logged.length === 0) return;
    for (const duty of overdue.filter((each) => !this.logged.includes(each)))
      logger.warn({ mark: "check_overdue", check: duty.name }, describe(duty));
    for (const { name } of this.logged.filter((each) => !overdue.includes(each)))
      logger.info({ mark: "check_recovered", check: name }, `background check ${name} is no longer overdue`);
    this.logged = overdue;
    problems.report("duties", overdueProblems(overdue));
  }
}

/** Names the limit instead of the age, because each change of the text is sent to all nodes. */
function describe({ spec, overdue }: Duty): string {
  return `could not ${spec.action} for more than ${formatDuration(overdue?.limitMs ?? 0)}: ${overdue?.reason}`;
}

/** One problem per code, because a hung session or disk stops many duties at once. */
function overdueProblems(overdue: readonly Duty[]): Problem[] {
  const sorted = overdue.toSorted((a, b) => Number(b.hasOwnCause) - Number(a.hasOwnCause));
  return sorted.flatMap((duty) => {
    const { code } = duty.spec;
    const group = sorted.filter(({ spec }) => spec.code === code);
    if (group[0] !== duty) return [];
    const text = `${describe(duty)} (overdue: ${group.map(({ name }) => name).join(", ")})`;
    const next = "fix the reported error. If none is reported, check this node's storage, and its locks in pg_locks";
    return { code, text, next };
  });
}
