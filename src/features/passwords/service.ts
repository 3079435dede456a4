/**
 * Changes the stored passwords on request: docs/security/roles.md#changing-a-password
 *
 * The leader's role manager applies them and `Follow` distributes them, as for a changed password file. This service
 * reports success only once a quorum has flushed the change and the members have stored the passwords.
 */
import { Failure, hasPublicCode, withHint } from "../../core/failure.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import type { Credentials } from "../../core/ports.js";
import { followersOf } from "../../core/ruleset/members.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { Instance } from "../../postgres/server/instance.js";
import { passwordMatches } from "../../postgres/session/scram_verifier.js";
import { type FactsRow, ROLE_FACTS } from "../../postgres/sql/roles.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { callPeer } from "../../sidecar/node/peer_request.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { fingerprint, generatePassword, matchesFingerprint } from "../../sidecar/state_files/credential_file.js";
import {
  PASSWORDS_RPC,
  type PasswordChange,
  type PasswordsChanged,
  type PasswordsRequest,
  type PasswordsResponse,
  ROLES,
  type Role,
  stageTimeoutMs,
} from "./schema.js";

const POLL_MS = 250;

interface Plan extends Pick<PasswordsChanged, "roles" | "skipped"> {
  readonly passwords: Partial<Credentials>;
}

export class PasswordService implements Service {
  readonly stopPhase = "first";
  readonly rpcs = [handleRpc(PASSWORDS_RPC, (request) => this.respond(request))];
  private readonly stopped = new AbortController();
  private isChanging = false;

  constructor(
    private readonly context: NodeContext,
    private readonly local: Pick<LocalNode, "instance">,
  ) {}

  stop(): void {
    this.stopped.abort(new Error("the sidecar is stopping"));
  }

  private get credentials() {
    return this.context.environment.credentials;
  }

  private async respond(request: PasswordsRequest): Promise<PasswordsResponse> {
    if (request.kind === "compare") return { kind: "compared", matches: this.stores(request) };
    if (this.isChanging)
      return {
        kind: "refused",
        code: "busy",
        message: withHint("another password change is in progress", "try again"),
      };
    this.isChanging = true;
    try {
      return await this.change(request);
    } catch (error) {
      if (!hasPublicCode(error)) throw error;
      return { kind: "refused", code: error.code, message: error.message };
    } finally {
      this.isChanging = false;
    }
  }

  /** A witness never receives the superuser's password. */
  private stores(fingerprints: Readonly<Record<Role, string>>): boolean {
    const current = this.credentials.current();
    const roles = this.context.node.witness ? (["replication"] as const) : ROLES;
    return (
      current !== null && roles.every((role) => matchesFingerprint(fingerprints[role], current[`${role}Password`]))
    );
  }

  /** @throws Failure if nothing was changed. */
  private async change(request: PasswordChange): Promise<PasswordsResponse> {
    const { instance, current, term } = this.requireLeading();
    const { passwords, ...plan } =
      request.kind === "rotate" ? this.planRotation(request.role, current) : await this.planAccept(request, instance);
    const absent = await this.membersWithout(current);
    if (absent.length > 0 && !request.force)
      throw new Failure("node_unconfirmed", `could not confirm that ${absent.join(", ")} would receive the change`, {
        hint:
          "start or upgrade the sidecar there, or remove the node. With --force, a node that is elected before it has " +
          "followed this leader restores the previous replication password",
      });
    try {
      if (request.kind === "rotate") await this.rotate(passwords, instance, term);
      else await this.credentials.learn({ ...this.requireLeading().current, ...passwords });
      this.context.log.logger.info(`changed the stored password on request: ${plan.roles.join(", ")}`);
      let pending: readonly string[] = [];
      await this.waitFor(term, async () => {
        pending = await this.membersWithout({ ...current, ...passwords });
        return pending.every((id) => absent.includes(id));
      });
      return { kind: "changed", ...plan, pending: [...pending] };
    } catch (error) {
      return { kind: "unconfirmed", message: errorMessage(error) };
    }
  }

  private requireLeading() {
    const { core, node } = this.context;
    const [volatile, instance, current] = [core.state?.volatile, this.local.instance(), this.credentials.current()];
    const leading = volatile?.postgres.clientAccess === "open" ? volatile.leading : null;
    if (leading?.stage === "established" && instance !== null && current !== null)
      return { ...leading, instance, current };
    throw new Failure("not_leader", `${node.id} is not an established leader`, { hint: "try again" });
  }

  /** Null if the role's password does not come from the configuration. */
  private configuredBy(role: Role): string | null {
    const { password, file } = this.context.node.postgres[role];
    if (password === null) return null;
    return file === undefined ? `QUORATE_${role.toUpperCase()}_PASSWORD` : `postgres.${role}.password_file`;
  }

  private planRotation(only: Role | null, current: Credentials): Plan {
    const wanted = only === null ? ROLES : [only];
    const skipped = wanted.flatMap((role) => {
      const source = this.configuredBy(role);
      if (source !== null) return { role, reason: `the ${role} password is set by ${source}; change it there` };
      // Applications may depend on a password that Quorate has never known.
      if (only !== null || current[`${role}Password`] !== PASSWORD_NOT_KNOWN) return [];
      return { role, reason: "Quorate does not manage the superuser password; --rotate superuser replaces it" };
    });
    const roles = wanted.filter((role) => !skipped.some((each) => each.role === role));
    if (roles.length === 0)
      throw new Failure("password_configured", skipped.map(({ reason }) => reason).join(", and "));
    return {
      roles,
      skipped,
      passwords: Object.fromEntries(roles.map((role) => [`${role}Password`, generatePassword()])),
    };
  }

  private async planAccept({ password }: { readonly password: string | null }, instance: Instance): Promise<Plan> {
    const source = this.configuredBy("superuser");
    if (source !== null)
      throw new Failure("password_configured", `the superuser password is set by ${source}`, {
        hint: password === null ? "remove that setting on every node" : "put the new password there on every node",
      });
    const { user } = this.context.node.postgres.superuser;
    const [role] = await instance.background.query<FactsRow>(ROLE_FACTS, [[user]]);
    const matches = (text: string) => passwordMatches(role?.verifier ?? null, text);
    if (password === null || matches(password))
      return { roles: ["superuser"], skipped: [], passwords: { superuserPassword: password ?? PASSWORD_NOT_KNOWN } };
    if (matches(password.trim()))
      throw new Failure("password_white_space", `the input has white space around the password of role ${user}`, {
        hint: "enter the password without it",
      });
    throw new Failure("password_mismatch", `the input does not match the SCRAM secret of role ${user}`, {
      hint: "enter the password that was set with ALTER ROLE, while password_encryption was scram-sha-256",
    });
  }

  private async rotate(passwords: Partial<Credentials>, instance: Instance, term: bigint): Promise<void> {
    const isApplied = () => Object.keys(this.credentials.requested).length === 0;
    this.credentials.request(passwords);
    try {
      if (!(await this.waitFor(term, isApplied))) throw new Error("the leader could not alter the roles in time");
    } finally {
      this.credentials.request({});
    }
    const [row] = await instance.background.query<{ lsn: string }>("select pg_current_wal_flush_lsn()::text as lsn");
    const lsn = parseLsn(row?.lsn ?? "");
    if (!(await this.waitFor(term, () => this.requireLeading().quorumLsn >= lsn)))
      throw new Error("no quorum has flushed the change in time");
  }

  /** @returns false after the timeout. @throws if this node stops leading. */
  private waitFor(term: bigint, condition: () => boolean | Promise<boolean>): Promise<boolean> {
    const check = () => {
      if (this.context.core.state?.volatile.leading?.term !== term) throw new Error("the leader has changed");
      return condition();
    };
    const deadline = deadlineAfter(stageTimeoutMs(this.context.config.timings.detect_ms));
    return pollUntil(deadline, POLL_MS, check, this.stopped.signal);
  }

  /** The members that do not confirm these passwords, for whatever reason. */
  private async membersWithout({ superuserPassword, replicationPassword }: Credentials): Promise<readonly string[]> {
    const { node, config } = this.context;
    const fingerprints = { superuser: fingerprint(superuserPassword), replication: fingerprint(replicationPassword) };
    const detectMs = config.timings.detect_ms;
    const members = followersOf(this.requireLeading().effectiveRulesets, node.id);
    const responses = await Promise.allSettled(
      members.map((id) => {
        const peer = { id, detectMs, deadlineMs: stageTimeoutMs(detectMs) };
        return callPeer(this.context, peer, PASSWORDS_RPC, { kind: "compare", ...fingerprints }, this.stopped.signal);
      }),
    );
    return members.filter((_, index) => {
      const response = responses[index];
      return response?.status !== "fulfilled" || response.value.kind !== "compared" || !response.value.matches;
    });
  }
}
