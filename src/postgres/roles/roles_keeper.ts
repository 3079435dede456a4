/**
 * What the sidecars stand on inside the database is their own: a superuser for their sessions, a role for the followers,
 * and the database with their tables. A standby cannot change any of them, so the leader puts them right before the next
 * failover needs them: docs/security/roles.md#automatic-repair
 */

import type { Trouble } from "../../core/messages/postgres_facts.js";
import { explain } from "../../platform/errors.js";
import type { Credentials } from "../../runtime/ports.js";
import { localTransaction } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";
import { SIDECAR_ROLE } from "../session/entrance.js";
import { type FactsRow, ROLE_FACTS } from "../sql/roles.js";
import { FEED_ROLE } from "./feed_role.js";
import {
  RENAME_ROLE,
  type Repair,
  repairFeedRole,
  repairReplicationRole,
  repairSidecarRole,
  rotateSuperuser,
} from "./repairs.js";

/** A standby that starts before the leader has looked may be unable to read its rules. */
const LOOK_EVERY_MS = 1_000;
/** A failover without such trouble is over by then, and does not pay for the look. */
const SOON_MS = 500;
/** One failure may be a lock of a user, or a door that is being shut. */
const FAILURES_TOLD = 3;
const LOCK_TIMEOUT_MS = 1_000;
const SOURCE = "roles";
const HOME_CREATE = "create database postgres template template0";
const HOME_ALLOW = "alter database postgres allow_connections true";

const CONFIGURED: Readonly<Record<keyof Credentials, string>> = {
  superuserPassword: "postgres.superuser.password_file (or QUORATE_SUPERUSER_PASSWORD)",
  replicationPassword: "postgres.replication.password_file (or QUORATE_REPLICATION_PASSWORD)",
};

/** The passwords of the sidecars: `CredentialFile`. */
export interface Passwords {
  current(): Credentials | null;
  learn(credentials: Credentials): Promise<void>;
  /** Configured passwords that are not in force yet. */
  readonly changed: Partial<Credentials>;
  readonly replicationMade: boolean;
  /** The roles for which the configuration names a password that is in force no more, and that nobody will apply. */
  outdated(): readonly (keyof Credentials)[];
}

export interface RolesKeeperOptions {
  /** The Postgres that this node leads with, from its promotion on; null: it leads none. */
  readonly leading: () => Instance | null;
  /** Whether clients write here. Only then a configured password is put in force: this leader stays. */
  readonly established: () => boolean;
  readonly names: { readonly superuser: string; readonly replicationUser: string };
  readonly passwords: Passwords;
  readonly warn: (text: string, cause: unknown) => void;
  readonly said: (text: string) => void;
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  /** Aborted when the sidecar ends. */
  readonly ending: AbortSignal;
}

export class RolesKeeper {
  private looking: Promise<void> | null = null;
  private failures = 0;
  private trouble = "";
  private outdated = "";

  constructor(private readonly options: RolesKeeperOptions) {
    const timer = setInterval(() => void this.look(), LOOK_EVERY_MS);
    timer.unref();
    options.ending.addEventListener("abort", () => clearInterval(timer), { once: true });
  }

  /** For a leader that is new: its followers may be unable to log in, and then it is never established. */
  lookSoon(): void {
    setTimeout(() => void this.look(), SOON_MS).unref();
  }

  /** Looks now. Never rejects: what cannot be put right is a trouble of this node. */
  look(): Promise<void> {
    this.looking ??= this.lookOnce().finally(() => {
      this.looking = null;
    });
    return this.looking;
  }

  private async lookOnce(): Promise<void> {
    this.tellOutdated();
    const instance = this.options.leading();
    try {
      if (instance !== null) await this.putRight(instance);
      this.failures = 0;
      this.tell("");
    } catch (error) {
      // If this Postgres ended or leads no more, the next leader looks after it.
      if (this.options.leading() !== instance) return;
      this.failures++;
      if (this.failures >= FAILURES_TOLD) this.tell(explain(error));
    }
  }

  /** An administrator believes the configuration: say where it names a password that is not in force. */
  private tellOutdated(): void {
    const { passwords, leading, warn } = this.options;
    const waiting = leading() === null ? (Object.keys(passwords.changed) as (keyof Credentials)[]) : [];
    const named = (roles: readonly (keyof Credentials)[]) => roles.map((role) => CONFIGURED[role]).join(", ");
    const outdated = passwords.outdated();
    const texts = [
      ...(outdated.length === 0
        ? []
        : [
            `this node's configuration names a password that is in force no more; write the present one into ${named(outdated)}`,
          ]),
      ...(waiting.length === 0
        ? []
        : [
            `a new password waits for the leader; write it on that host too, into ${named(waiting)}, and restart the sidecar there`,
          ]),
    ];
    const text = texts.join("; ");
    if (text !== this.outdated && text !== "") warn(text, text);
    this.outdated = text;
  }

  private tell(trouble: string): void {
    if (trouble === this.trouble) return;
    this.trouble = trouble;
    const text = `the roles and the database of the sidecars could not be checked or put right: ${trouble}`;
    const next =
      "mend the cause, or the next failover may find no leader; docs/security/roles.md lists what the sidecars need";
    this.options.troubles(SOURCE, trouble === "" ? [] : [{ code: "roles_damaged", text, next }]);
    if (trouble !== "") this.options.warn(text, trouble);
  }

  private async putRight(instance: Instance): Promise<void> {
    const { names, passwords } = this.options;
    const roles = [SIDECAR_ROLE, names.replicationUser, names.superuser, FEED_ROLE];
    const facts = () => instance.observer.query<FactsRow>(ROLE_FACTS, [roles]);
    let [sidecar, replication, superuser, feed] = await facts();
    if (sidecar === undefined || sidecar.in_recovery) return;
    if (!sidecar.allows) {
      await this.openHome(instance, sidecar.present);
      // What roles may do in the database was not known without it.
      [sidecar, replication, superuser, feed] = await facts();
    }
    await instance.goHome();
    const current = passwords.current();
    if (sidecar === undefined || replication === undefined || current === null) return;
    const changed = this.options.established() ? passwords.changed : {};
    const wanted = { ...current, ...changed };
    const replicationRole = {
      name: names.replicationUser,
      password: wanted.replicationPassword,
      made: passwords.replicationMade,
      rotated: changed.replicationPassword !== undefined,
    };
    const { superuserPassword } = changed;
    const repairs = [
      repairSidecarRole(sidecar),
      repairReplicationRole(replication, replicationRole),
      feed === undefined ? null : repairFeedRole(feed, replicationRole),
      superuserPassword === undefined
        ? null
        : rotateSuperuser(names.superuser, superuserPassword, superuser?.expired === true),
    ];
    await this.carryOut(
      instance,
      repairs.filter((repair) => repair !== null),
    );
    if (Object.keys(changed).length > 0) {
      // The followers hear of it from `Follow`. Until then those that stream go on.
      await passwords.learn(wanted);
      this.options.said(`the configuration's new password is in force: ${Object.keys(changed).join(", ")}`);
    }
    const refused = repairs.find((repair) => repair?.refused !== undefined)?.refused;
    if (refused !== undefined) throw new Error(`${refused}; ${RENAME_ROLE}`);
  }

  private async carryOut(instance: Instance, repairs: readonly Repair[]): Promise<void> {
    const statements = repairs.flatMap((repair) => repair.statements);
    if (statements.length === 0) return;
    // Not on the observer's session: other queries would run inside this transaction.
    await instance.fresh((session) =>
      localTransaction(session, async () => {
        for (const statement of statements) await session.query(statement);
      }),
    );
    for (const { said } of repairs) if (said !== null) this.options.warn(said, said);
  }

  /** Neither statement runs inside a transaction, and neither may wait for a quorum. */
  private async openHome(instance: Instance, present: boolean): Promise<void> {
    await instance.fresh((session) => session.query(present ? HOME_ALLOW : HOME_CREATE), {
      synchronousCommit: "local",
      lockTimeoutMs: LOCK_TIMEOUT_MS,
    });
    const what = present ? "took no connections, and takes them again" : "was dropped, and is made again";
    const text = `database postgres, which has the tables of the sidecars, ${what}`;
    this.options.warn(text, text);
  }
}
