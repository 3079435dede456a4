/**
 * Repairs the database objects that the sidecars depend on: the sidecar's superuser, the replication role and the
 * database with their tables. A standby cannot change them, so the leader repairs them before the next failover needs
 * them: docs/security/roles.md#automatic-repair
 */

import { withHint } from "../../core/failure.js";
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import type { ProblemSource } from "../../core/messages/problem_sources.js";
import type { Credentials } from "../../core/ports.js";
import { psqlCommand, type Sql } from "../../core/sql_hint.js";
import type { Duties } from "../../platform/duties.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { localTransaction } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";
import { type LockedOut, SIDECAR_ROLE } from "../session/local_connector.js";
import { isPermissionDenied } from "../session/runner.js";
import type { Session } from "../session/session.js";
import { disableTracking, type FactsRow, ROLE_FACTS } from "../sql/roles.js";
import { FEED_ROLE } from "./feed_role.js";
import { fallbackProblems, leaderLockoutProblem, standbyLockoutProblem } from "./lockout_problems.js";
import { configuredPasswordProblems, SuperuserPasswordCheck } from "./password_problems.js";
import {
  RENAME_ROLE_HINT,
  type Repair,
  repairFeedRole,
  repairReplicationRole,
  repairSidecarRole,
  rotateSuperuser,
} from "./repairs.js";
import { grantRulesetReading } from "./ruleset_readers.js";

/** Kept short, because a standby that starts before the repair may be unable to read its rulesets. */
const CHECK_INTERVAL_MS = 1_000;
/** A normal failover has finished by then, so the check does not slow it down. */
const FIRST_CHECK_DELAY_MS = 500;
/** A single failure may be caused by a user's lock or by client access being closed. */
const FAILURES_BEFORE_REPORT = 3;
const LOCK_TIMEOUT_MS = 1_000;
const SOURCE = "roles";
const FALLBACK_SOURCE = "fallback_role";
const SUPERUSER_SOURCE = "superuser_password";
export const CREATE_MAIN_DATABASE = "create database postgres template template0";
export const ALLOW_MAIN_DATABASE = "alter database postgres allow_connections true";

/** Implemented by `CredentialFile`. */
export interface Passwords {
  current(): Credentials | null;
  learn(credentials: Credentials): Promise<void>;
  /** Configured passwords that have not been applied yet. */
  readonly changed: Partial<Credentials>;
  /** Generated passwords that an administrator has requested. */
  readonly requested: Partial<Credentials>;
  readonly replicationGenerated: boolean;
  /** Returns the credentials whose configured password is not applied, because white space surrounds it. */
  padded(): readonly (keyof Credentials)[];
  /** Returns the credentials whose configured password has been superseded and will not be applied. */
  outdated(): readonly (keyof Credentials)[];
}

export interface RoleManagerOptions {
  readonly self: string;
  /** The local server from its promotion on, or null if this node is not the leader. */
  readonly leading: () => Instance | null;
  readonly lockout: () => LockedOut | null;
  /** A changed password is applied only by an established leader, whose changes will persist. */
  readonly established: () => boolean;
  readonly names: { readonly superuser: string; readonly replicationUser: string };
  readonly passwords: Passwords;
  readonly warn: (text: string, cause: unknown) => void;
  readonly logLine: (text: string) => void;
  readonly reportProblems: ReportProblems;
  readonly duties: Duties;
  /** Aborted when the sidecar shuts down. */
  readonly shutdownSignal: AbortSignal;
}

class RepairRefused extends Error {
  constructor(
    reason: string,
    readonly rename: Sql,
  ) {
    super(reason);
  }
}

function throwIfRefused(repairs: readonly (Repair | null)[]): void {
  const { refused, rename } = repairs.find((repair) => repair?.refused !== undefined) ?? {};
  if (refused !== undefined && rename !== undefined) throw new RepairRefused(refused, rename);
}

const DAMAGE_HINT = "fix the cause, or the next failover may fail; docs/security/roles.md lists the required roles";

export class RoleManager {
  private readonly checks: Periodic;
  private failures = 0;
  /** By source, the text of the problems that were last reported. */
  private readonly reported = new Map<string, string>();
  /** By purpose, the last failure of optional work. */
  private readonly optionalFailures = new Map<string, string>();
  private outdated = "";
  private readonly superuserPassword = new SuperuserPasswordCheck();

  constructor(private readonly options: RoleManagerOptions) {
    const schedule = {
      intervalMs: CHECK_INTERVAL_MS,
      signal: options.shutdownSignal,
      duty: options.duties.add("roles"),
    };
    this.checks = new Periodic(() => this.checkOnce(), schedule).start();
  }

  /** Called on a new leader, which cannot become established if its followers cannot log in. */
  checkSoon(): void {
    setTimeout(() => void this.check(), FIRST_CHECK_DELAY_MS).unref();
  }

  /** Runs a check now. Never rejects; a failed repair is reported as a problem. */
  check(): Promise<void> {
    return this.checks.run();
  }

  private async checkOnce(): Promise<void> {
    this.warnAboutOutdatedPasswords();
    const instance = this.options.leading();
    try {
      const lockout = this.options.lockout();
      if (instance === null) for (const source of [FALLBACK_SOURCE, SUPERUSER_SOURCE] as const) this.report(source, []);
      else if (lockout !== null) await this.restoreSidecarRole(instance);
      else
        await this.checkAndRepair(instance).catch(async (error: unknown) => {
          if (isPermissionDenied(error)) await this.restoreSidecarRole(instance);
          throw error;
        });
      if (lockout !== null) throw lockout;
      this.failures = 0;
      this.report(SOURCE, []);
    } catch (error) {
      // If the server stopped or this node stepped down, the next leader does the repair.
      if (this.options.leading() !== instance) return;
      this.failures++;
      if (this.failures >= FAILURES_BEFORE_REPORT) this.report(SOURCE, [this.describeFailure(error, instance)]);
    }
  }

  private describeFailure(error: unknown, leading: Instance | null): Problem {
    const { self } = this.options;
    const lockout = this.options.lockout();
    const rename = error instanceof RepairRefused ? error.rename : null;
    if (lockout !== null)
      return leading === null ? standbyLockoutProblem(lockout) : leaderLockoutProblem(lockout, rename);
    const text = `could not check or repair the sidecar's roles and database: ${errorMessage(error)}`;
    if (rename === null) return { code: "roles_damaged", text, next: DAMAGE_HINT };
    // Without its replication role, a leader is not established and rejects clients.
    const next = `${RENAME_ROLE_HINT}. On the node's host, run: ${psqlCommand({ local: self }, rename)}`;
    return { code: "roles_damaged", text, next };
  }

  /** Warns when the configuration contains a password that is not in effect, which would mislead an administrator. */
  private warnAboutOutdatedPasswords(): void {
    const { passwords, leading, warn, reportProblems } = this.options;
    const problems = configuredPasswordProblems(passwords, leading() !== null);
    const text = problems.map((problem) => withHint(problem.text, problem.next)).join(" ");
    if (text === this.outdated) return;
    if (text !== "") warn(text, text);
    reportProblems("passwords", problems);
    this.outdated = text;
  }

  private report(source: ProblemSource, problems: readonly Problem[]): void {
    const text = problems.map((problem) => withHint(problem.text, problem.next, "open")).join(" ");
    if (text === this.reported.get(source)) return;
    this.reported.set(source, text);
    this.options.reportProblems(source, problems);
    if (text !== "") this.options.warn(text, text);
  }

  /** Uses the only session that keeps its privileges when the role loses them. */
  private async restoreSidecarRole({ observer: session }: Instance): Promise<void> {
    const [role] = await session.query<FactsRow>(ROLE_FACTS, [[SIDECAR_ROLE]]);
    if (role === undefined || role.in_recovery) return;
    const repairs = [repairSidecarRole(role)];
    await this.applyRepairs(session, repairs);
    throwIfRefused(repairs);
  }

  private async checkAndRepair(instance: Instance): Promise<void> {
    const { names, passwords } = this.options;
    const roles = [SIDECAR_ROLE, names.replicationUser, names.superuser, FEED_ROLE];
    const fetchRoles = () => instance.background.query<FactsRow>(ROLE_FACTS, [roles]);
    let [sidecar, replication, superuser, feed] = await fetchRoles();
    if (sidecar === undefined || sidecar.in_recovery) return;
    if (!sidecar.allows) {
      await this.restoreMainDatabase(instance, sidecar.present);
      // Privileges on the database could not be checked while it was unavailable.
      [sidecar, replication, superuser, feed] = await fetchRoles();
    }
    if (superuser !== undefined) this.report(FALLBACK_SOURCE, fallbackProblems(names.superuser, superuser));
    await instance.returnToMainDatabase();
    const current = passwords.current();
    if (sidecar === undefined || replication === undefined || current === null) return;
    const changed = this.options.established() ? { ...passwords.changed, ...passwords.requested } : {};
    const desired = { ...current, ...changed };
    const replicationRole = {
      name: names.replicationUser,
      password: desired.replicationPassword,
      generated: passwords.replicationGenerated,
      rotated: changed.replicationPassword !== undefined,
    };
    const { superuserPassword } = changed;
    if (superuser !== undefined && superuserPassword === undefined && this.options.established())
      this.report(SUPERUSER_SOURCE, this.superuserPassword.problems(superuser, current.superuserPassword));
    const repairs = [
      repairSidecarRole(sidecar),
      repairReplicationRole(replication, replicationRole),
      feed === undefined ? null : repairFeedRole(feed, replicationRole),
      superuserPassword === undefined
        ? null
        : rotateSuperuser(names.superuser, superuserPassword, superuser?.expired === true),
    ];
    await this.applyRepairs(instance.background, repairs);
    if (Object.keys(changed).length > 0) {
      // Followers receive the password with `Follow`. Existing replication connections are unaffected.
      await passwords.learn(desired);
      this.options.logLine(`applied the new password: ${Object.keys(changed).join(", ")}`);
    }
    throwIfRefused(repairs);
    if (this.options.established()) await this.prepareReplicationRole(instance, replication);
  }

  /** An event trigger or an extension may refuse this, and no ordinary failover needs it. */
  private async prepareReplicationRole({ background }: Instance, role: FactsRow): Promise<void> {
    const name = this.options.names.replicationUser;
    if (role.unreadable_rulesets.length > 0)
      await background
        .exclusively((session) => grantRulesetReading(session, name, role.unreadable_rulesets))
        .catch((error: unknown) => this.warnOnce(`let role ${name} read the rulesets`, error));
    const statements = disableTracking(name, role.tracked_by);
    await this.applyRepairs(background, [{ statements, message: null }]).catch((error: unknown) =>
      this.warnOnce(`disable statement tracking for role ${name}`, error),
    );
  }

  private warnOnce(purpose: string, error: unknown): void {
    const text = `could not ${purpose}; retrying: ${errorMessage(error)}`;
    if (text !== this.optionalFailures.get(purpose)) this.options.warn(text, error);
    this.optionalFailures.set(purpose, text);
  }

  private async applyRepairs(shared: Session, needed: readonly (Repair | null)[]): Promise<void> {
    const repairs = needed.filter((repair) => repair !== null);
    const statements = repairs.flatMap((repair) => repair.statements);
    if (statements.length === 0) return;
    // A new session would need a role that can log in, which may be what has to be repaired.
    await shared.exclusively((session) =>
      localTransaction(session, async () => {
        for (const statement of statements) await session.query(statement);
      }),
    );
    for (const { message } of repairs) if (message !== null) this.options.warn(message, message);
  }

  /** These statements run outside a transaction block and must not wait for a quorum. */
  private async restoreMainDatabase(instance: Instance, present: boolean): Promise<void> {
    await instance.withSession((session) => session.query(present ? ALLOW_MAIN_DATABASE : CREATE_MAIN_DATABASE), {
      priority: "essential",
      synchronousCommit: "local",
      lockTimeoutMs: LOCK_TIMEOUT_MS,
    });
    const outcome = present
      ? "did not allow connections and has been re-enabled"
      : "was dropped and has been recreated";
    const text = `database postgres, which contains the sidecar's tables, ${outcome}`;
    this.options.warn(text, text);
  }
}
