import type { CommitRestoreResult, PromoteCopy, RestoreSource } from "../../../src/core/messages/restore.js";
import { type Action, LEADER } from "../schedule/action.js";
import type { SimConfig } from "../schedule/config.js";
import type { Machine } from "./machine.js";
import { Rng } from "./prng.js";
import type { Tip } from "./wal.js";
import { Branch, commonAncestor, formatTip, holds, restoresIn } from "./wal.js";
import type { World } from "./world.js";

type RestoreRequest = Extract<Action, { readonly kind: "restore" }>;

/** The timeline of the backup from which empty nodes are restored. */
const BACKUP_TIMELINE = 40n;
/** More than a node executes between the request and the end of the next election. */
const EFFECTS_MAX = 120;

/** Generates restores and undos for one seed in `oneIn`, from a separate generator. Half are followed by a crash. */
export function drawRestores({ seed, chaosUs, nodes, detectMs, founded }: SimConfig, oneIn = 8): Action[] {
  const rng = new Rng(seed, "restores");
  if (rng.below(oneIn) !== 0) return [];
  const detectUs = detectMs * 1000;
  const times = Array.from({ length: rng.between(2, 6) }, () => rng.below(chaosUs)).sort((a, b) => a - b);
  if (!founded) times.unshift(rng.between(detectUs / 4, detectUs));
  return times.flatMap((at, i): Action[] => {
    const node = rng.below(2) === 0 ? LEADER : rng.below(nodes);
    const what = i > 0 ? rng.pick(["commit", "undo", "undo"] as const) : founded ? "commit" : "bootstrap";
    const deadlineMs = detectMs * rng.pick([1, 8, 30]);
    const request: Action = { at, kind: "restore", node, what, back: rng.pick([0, 1, 5, 30]), deadlineMs };
    if (rng.below(8) === 0) return [request, { ...request, at: at + rng.below(detectUs), what: "cancel" }];
    if (rng.below(2) === 0) return [request];
    const victim = rng.below(2) === 0 ? node : rng.below(nodes);
    const crash = { effects: rng.below(EFFECTS_MAX), what: rng.pick(["machine", "sidecar"] as const) };
    return [request, { at, kind: "dies_at_effect", node: victim, ...crash, forUs: rng.below(4 * detectUs) }];
  });
}

interface Attempt {
  readonly branch: Branch;
  readonly call: string;
  /** The replaced state, and the machines that had all of it. */
  readonly replaced: Tip | null;
  readonly holders: readonly Machine[];
}

/** Operators who commit and undo restores, and the checks of I14. */
export class Restores {
  private readonly attempts = new Map<Branch, Attempt>();
  /** The restores that took effect, oldest first. */
  private readonly effective: Branch[] = [];
  private readonly outcomes = new Map<string, CommitRestoreResult["kind"] | "waiting">();
  /** The end of the decided WAL before each restore that took effect. */
  readonly abandoned: Tip[] = [];

  constructor(private readonly world: World) {}

  perform(addressee: Machine, { what, back, deadlineMs }: RestoreRequest): void {
    const { world } = this;
    const call = `restore ${this.outcomes.size + 1}`;
    const found = what === "undo" ? this.findPreviousData() : { machine: addressee, source: null };
    const loop = found?.machine.loop;
    if (found === undefined || loop == null || found.machine.witness) return world.mark("restore_not_requested");
    const { machine } = found;
    const { boot } = machine;
    const send = (event: Parameters<Machine["deliver"]>[0]) =>
      machine.whenAwake(() => {
        if (machine.boot === boot) machine.deliver(event);
      });
    if (what === "cancel") {
      const cause = loop.state.volatile.restore?.request.cause ?? call;
      return send({ kind: "cancel_request", call: "cancel", request: { cause } });
    }
    const bootstrap = what === "bootstrap";
    const source = found.source ?? this.prepareCopy(machine, call, bootstrap ? backupOf(machine) : this.goBack(back));
    this.outcomes.set(call, "waiting");
    world.log(`${machine.id} receives a request to ${what} (${call})`);
    const terms = {
      minTerm: bootstrap ? BACKUP_TIMELINE + 1n : 0n,
      lastRestoreTerm: loop.state.durable.restoreTerm ?? 0n,
    };
    send({
      kind: "commit_restore",
      call,
      request: { source, bootstrap, ...terms, dryRun: false, deadlineMs, cause: call },
    });
  }

  private prepareCopy(machine: Machine, id: string, tip: Tip | null): RestoreSource {
    const source: RestoreSource = { kind: "restored", id };
    if (tip !== null) machine.postgres.restoreJob.directories.push({ source, tip });
    return source;
  }

  /** The decided WAL without its last records. No recovery target lies within the timeline of an earlier restore. */
  private goBack(records: number): Tip | null {
    let at = this.world.checker.decided;
    for (let left = records; at !== null && left > 0; left--) {
      if (at.count > 1 && at.branch.replacesRulesetsAt === null) at = { branch: at.branch, count: at.count - 1 };
      else if (at.branch.parent !== null) at = at.branch.parent;
    }
    return at;
  }

  /** The directory that undoes the newest restore in effect. */
  private findPreviousData(): { readonly machine: Machine; readonly source: RestoreSource } | undefined {
    const [branch] = restoresIn(this.world.checker.decided);
    const attempt = branch && this.attempts.get(branch);
    return attempt?.holders.flatMap((machine) =>
      machine.postgres.restoreJob.directories
        .filter(({ source }) => source.kind === "previous" && source.term === attempt.branch.timeline)
        .filter(({ tip }) => holds(tip, attempt.replaced))
        .map(({ source }) => ({ machine, source })),
    )[0];
  }

  /** Called when a directory has been promoted privately. */
  promoted(machine: Machine, branch: Branch, { replaced: state, source, cause }: PromoteCopy): void {
    const { world } = this;
    world.checker.timelineCreated(machine, branch);
    world.mark(`restore_promoted ${state === null ? "bootstrap" : source.kind}`);
    const holders = world.machines.filter(({ id }) => state?.holders.includes(id));
    const { lsn = 0n, timeline = 0n } = state?.position ?? {};
    // A holder may have left its position since, for a leader that was elected meanwhile.
    const replaced = world.checker.tipAt(timeline, lsn);
    this.attempts.set(branch, { branch, call: cause.slice(cause.lastIndexOf(": ") + 2), replaced, holders });
    if (holders.some(({ witness }) => witness)) world.violate("I14", "a witness is recorded as holder of the data");
  }

  /** The newest restore in this WAL that is newer than all decided WAL, and replaces it if the WAL is decided. */
  pendingIn(tip: Tip | null): Branch | undefined {
    if (this.attempts.size === 0) return undefined;
    const decidedTimeline = this.world.checker.decided?.branch.timeline ?? 0n;
    return restoresIn(tip).find(({ timeline }) => timeline > decidedTimeline);
  }

  /** Called when a leader is established with `branch` in its history, instead of the state `decided`. */
  tookEffect(branch: Branch, decided: Tip | null): void {
    const { world } = this;
    const { call = "", replaced = null } = this.attempts.get(branch) ?? {};
    const outcome = this.outcomes.get(call);
    if (outcome === "failed" || outcome === "refused") world.violate("ledger", `${call} ${outcome}, but took effect`);
    // An undo returns to `replaced`. If that is a restore that never took effect, it has a record of its own.
    if (!holds(replaced, decided) && this.pendingIn(replaced) === undefined)
      world.violate("I14", `${call} recorded ${formatTip(replaced)} for its undo, which lacks ${formatTip(decided)}`);
    if (decided !== null) this.abandoned.push(decided);
    this.effective.push(branch);
    world.mark("restore_took_effect");
    if (this.abandoned.some((tip) => tip !== decided && holds(branch.parent, tip))) world.mark("restore_undone");
  }

  /** Whether the first restore that took effect after this WAL's term recorded the WAL for its undo. */
  hasReplaced(tip: Tip): boolean {
    const branch = this.effective.find(({ timeline }) => timeline > tip.branch.timeline);
    return branch !== undefined && holds(this.attempts.get(branch)?.replaced ?? null, tip);
  }

  /** Called before any node's WAL is replaced by `next`. */
  swapping({ disk, walBeforeRestores, postgres: { flushed } }: Machine, next: Tip): void {
    const [restore] = restoresIn(next);
    if (disk !== null && flushed !== null && restore !== undefined && restore.timeline > flushed.branch.timeline)
      walBeforeRestores.push({ incarnation: disk.incarnation, tip: flushed });
  }

  /** Called before a data node's WAL is replaced by `next`, and is not kept. */
  discarding({ id, witness, postgres: { flushed } }: Machine, next: Tip | null): void {
    if (this.attempts.size === 0 || witness || flushed === null) return;
    for (const end of [...this.abandoned, this.world.checker.decided]) {
      const decidedPart = end === null ? null : commonAncestor(flushed, end);
      if (!holds(next, decidedPart))
        this.world.violate("I14", `${id} discarded decided WAL up to ${formatTip(decidedPart)}`);
    }
  }

  /** A restore is atomic: no node has only a part of its timeline. */
  check({ id, postgres: { flushed } }: Machine): void {
    if (flushed !== null && flushed.count < (flushed.branch.replacesRulesetsAt ?? 0))
      this.world.violate("I14", `${id} is at ${formatTip(flushed)}, before the end of the restore`);
  }

  answered(machine: Machine, call: string, result: CommitRestoreResult): void {
    const { world } = this;
    const what = result.kind === "refused" ? `refused ${result.refusal.code}` : result.kind;
    world.mark(`restore ${what}`);
    world.log(`${machine.id} responds to ${call}: ${what}`);
    if (this.outcomes.get(call) !== "waiting") world.violate("ledger", `${call} received two responses`);
    this.outcomes.set(call, result.kind);
    const attempt = [...this.attempts.values()].find((each) => each.call === call);
    const tookEffect = [...this.abandoned, world.checker.decided].some((tip) =>
      restoresIn(tip).some((branch) => branch === attempt?.branch),
    );
    if (result.kind !== "unknown" && tookEffect !== (result.kind === "done"))
      world.violate("ledger", `${call} is reported as ${what}, but took ${tookEffect ? "" : "no "}effect`);
  }
}

function backupOf({ index }: Machine): Tip {
  return new Branch(BACKUP_TIMELINE, null, index, "system-of-the-backup").append(16, 0, null);
}
