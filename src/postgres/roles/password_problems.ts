/** Passwords that differ between the configuration, the sidecars and PostgreSQL. */
import type { Problem } from "../../core/messages/postgres_facts.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import type { Credentials } from "../../core/ports.js";
import { passwordCertainlyWrong } from "../session/scram_verifier.js";
import type { RoleFactsRow } from "../sql/roles.js";

type Role = keyof Credentials;

const SETTINGS: Readonly<Record<Role, string>> = {
  superuserPassword: "postgres.superuser.password_file (or QUORATE_SUPERUSER_PASSWORD)",
  replicationPassword: "postgres.replication.password_file (or QUORATE_REPLICATION_PASSWORD)",
};

interface ConfiguredPasswords {
  readonly changed: Partial<Credentials>;
  outdated(): readonly Role[];
  padded(): readonly Role[];
}

export function describePadded(role: Role): { readonly text: string; readonly next: string } {
  return {
    text: `refusing to set the password in ${SETTINGS[role]}: it begins or ends with white space`,
    next: "remove the white space",
  };
}

export function configuredPasswordProblems(passwords: ConfiguredPasswords, isLeading: boolean): readonly Problem[] {
  const waiting = isLeading ? [] : (Object.keys(passwords.changed) as Role[]);
  return [
    ...passwords.padded().map(describePadded),
    ...passwords.outdated().map((role) => ({
      text: `the password in ${SETTINGS[role]} is no longer in effect`,
      next: "set the current password on this node",
    })),
    ...waiting.map((role) => ({
      text: `the new password in ${SETTINGS[role]} is not in effect, because only the leader can apply it`,
      next: "set the same password on the leader",
    })),
  ].map((problem) => ({ code: "password_not_applied", ...problem }));
}

/** Detects a superuser password that was changed with SQL. It is not reverted, because the change may be intended. */
export class SuperuserPasswordCheck {
  /** A comparison takes milliseconds, and the leader asks every second. */
  private last: { readonly verifier: string | null; readonly stored: string; readonly differs: boolean } | null = null;

  problems({ name, login, verifier }: RoleFactsRow, stored: string): readonly Problem[] {
    if (name === null || !login || stored === PASSWORD_NOT_KNOWN) return [];
    if (this.last?.verifier !== verifier || this.last.stored !== stored) {
      // Quorate writes no MD5 hash.
      const differs = verifier?.startsWith("md5") === true || passwordCertainlyWrong(verifier, stored);
      this.last = { verifier, stored, differs };
    }
    if (!this.last.differs) return [];
    const text = `the password of role ${name} differs from the stored one, so logins with the stored password fail`;
    const next =
      "to keep the role's password, enter it in quorate password --accept. To undo the change, run quorate password " +
      "--restore on the leader's host";
    return [{ code: "superuser_password_changed", text, next }];
  }
}
