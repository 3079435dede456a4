import { randomBytes, scryptSync, timingSafeEqual } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import type { BootstrapCredentials, Credentials } from "../../core/ports.js";
import { OWN_USER } from "../../platform/durable_files.js";
import { writeJsonFile } from "../../platform/json_file.js";
import { Mutex } from "../../platform/mutex.js";

const FILE_NAME = "credentials.json";
const PASSWORD_BYTES = 24;
/** Matches a result of `generatePassword`. */
const GENERATED_PASSWORD = /^[\w-]{32}$/;
const SALT_BYTES = 16;
const HASH_BYTES = 32;
/** Limited to about 10 ms, because hashing blocks the sidecar's loop. */
const SCRYPT = { N: 4096 };
const ROLES = ["superuserPassword", "replicationPassword"] as const;

/** The content of the file. */
interface StoredCredentials {
  readonly known: Partial<Credentials>;
  /** Fingerprints of the configured passwords that this node has applied, or has found to be in effect or outdated. */
  readonly seen: Partial<Credentials>;
}

/**
 * Stores the passwords of the superuser and the replication role in the state directory, with mode 0600. The leader's
 * passwords are in effect and reach the followers with `Follow`. A configured password replaces them only once, when it
 * changes, so that a node with an outdated configuration does not restore an old password after a failover.
 */
export class CredentialFile {
  private readonly path: string;
  private configured: Partial<Credentials>;
  private stored: StoredCredentials;
  /** Each write starts from the result of the one before. */
  private readonly writes = new Mutex();
  private listener: () => void = () => undefined;
  /** Configured passwords that are not in effect yet. The next leader that has one applies it. */
  changed: Partial<Credentials> = {};
  /** Passwords of `quorate password --rotate` that are not in effect yet. Only this process applies them. */
  requested: Partial<Credentials> = {};

  private constructor(path: string, configured: Partial<Credentials>, stored: StoredCredentials) {
    this.path = path;
    this.configured = configured;
    this.stored = stored;
  }

  /** @param toleratesCorrupt reads a corrupt file as empty. */
  static async open(
    directory: string,
    configured: Partial<Credentials>,
    toleratesCorrupt = false,
  ): Promise<CredentialFile> {
    const path = join(directory, FILE_NAME);
    const text = await readFile(path, "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return "{}";
      throw new Failure("CREDENTIAL_FILE_FAILED", `could not read file ${path}: ${error.message}`, {
        hint: "make it readable by the user that Quorate runs as",
      });
    });
    const file = new CredentialFile(path, configured, parse(path, toleratesCorrupt && isCorrupt(text) ? "{}" : text));
    await file.rememberConfigured();
    file.changed = file.pendingChanges();
    return file;
  }

  /** Returns the passwords last known to be in effect, falling back to the configured ones. */
  current(): Credentials | null {
    const { superuserPassword, replicationPassword } = { ...this.configured, ...this.stored.known };
    return superuserPassword === undefined || replicationPassword === undefined
      ? null
      : { superuserPassword, replicationPassword };
  }

  /** Lists the roles whose configured password is no longer in effect and will not be applied. */
  outdated(): readonly (keyof Credentials)[] {
    return this.differing().filter((role) => this.changed[role] === undefined && !this.padded().includes(role));
  }

  /**
   * Lists the roles whose configured password is not in effect, and begins or ends with white space. That is nearly
   * always a mistake, and the password that its author knows would not work.
   */
  padded(): readonly (keyof Credentials)[] {
    return ROLES.filter((role) => {
      const configured = this.configured[role];
      return configured !== undefined && configured !== configured.trim() && configured !== this.stored.known[role];
    });
  }

  /** Replaces the passwords that the leader is to apply. */
  request(passwords: Partial<Credentials>): void {
    this.requested = passwords;
  }

  /**
   * Generates missing passwords. Only for the bootstrap node, which creates the roles. An adopted superuser already
   * exists.
   */
  async ensure(adopted = false): Promise<BootstrapCredentials> {
    const superuserPassword = adopted ? PASSWORD_NOT_KNOWN : generatePassword();
    const merged = {
      superuserPassword,
      replicationPassword: generatePassword(),
      ...this.stored.known,
      ...this.configured,
    };
    await this.learn(merged);
    return { ...merged, replicationGenerated: this.replicationGenerated };
  }

  /** Whether the bootstrap node generated the replication password. */
  get replicationGenerated(): boolean {
    // The password in effect may come from another node's configuration.
    return (
      this.configured.replicationPassword === undefined &&
      GENERATED_PASSWORD.test(this.stored.known.replicationPassword ?? "")
    );
  }

  /** Whether these passwords equal the stored ones. */
  knows({ superuserPassword, replicationPassword }: Credentials): boolean {
    const { known } = this.stored;
    return known.superuserPassword === superuserPassword && known.replicationPassword === replicationPassword;
  }

  /** Registers the listener that is called when the passwords in effect change. */
  onChange(listener: () => void): void {
    this.listener = listener;
  }

  /** Stores passwords, which take effect once they are durable. */
  learn(credentials: Credentials): Promise<void> {
    return this.writes.run(() => this.replace(credentials));
  }

  /** Replaces a configured password, with the same effect as a restart of the sidecar. A failure can be retried. */
  configure(role: keyof Credentials, password: string): Promise<void> {
    return this.writes.run(async () => {
      const before = this.configured;
      if (before[role] === password) return;
      this.configured = { ...before, [role]: password };
      await this.rememberConfigured().catch((error: unknown) => {
        this.configured = before;
        throw error;
      });
      this.changed = this.pendingChanges();
    });
  }

  private async replace(credentials: Credentials): Promise<void> {
    if (this.knows(credentials)) return;
    const { superuserPassword, replicationPassword } = credentials;
    const known = { superuserPassword, replicationPassword };
    await this.write({ known, seen: this.seenWith(known) });
    this.changed = this.pendingChanges();
    if (this.knows({ ...known, ...this.requested })) this.requested = {};
    this.listener();
  }

  private differing(): readonly (keyof Credentials)[] {
    const { known } = this.stored;
    return ROLES.filter((role) => {
      const configured = this.configured[role];
      return configured !== undefined && known[role] !== undefined && configured !== known[role];
    });
  }

  private pendingChanges(): Partial<Credentials> {
    const changed = this.differing().filter(
      (role) =>
        !this.padded().includes(role) && !matchesFingerprint(this.stored.seen[role], this.configured[role] ?? ""),
    );
    return Object.fromEntries(changed.map((role) => [role, this.configured[role]]));
  }

  private async rememberConfigured(): Promise<void> {
    const seen = this.seenWith(this.stored.known);
    if (ROLES.some((role) => seen[role] !== this.stored.seen[role])) await this.write({ ...this.stored, seen });
  }

  /**
   * A configured password counts as seen once it is in effect. It also counts as seen on a node that had no password
   * yet: the configuration of a new or wiped node is not a request for a change.
   */
  private seenWith(known: Partial<Credentials>): Partial<Credentials> {
    const seen = { ...this.stored.seen };
    for (const role of ROLES) {
      const configured = this.configured[role];
      if (configured === undefined || known[role] === undefined || matchesFingerprint(seen[role], configured)) continue;
      if (configured === known[role] || this.stored.known[role] === undefined) seen[role] = fingerprint(configured);
    }
    return seen;
  }

  private async write(stored: StoredCredentials): Promise<void> {
    const seen = Object.keys(stored.seen).length === 0 ? {} : { seen: stored.seen };
    await writeJsonFile(this.path, { ...stored.known, ...seen }, { user: OWN_USER });
    this.stored = stored;
  }
}

export const generatePassword = (): string => randomBytes(PASSWORD_BYTES).toString("base64url");

/** Returns a salted hash that can be compared without revealing the password. */
export function fingerprint(password: string, salt = randomBytes(SALT_BYTES)): string {
  return `${salt.toString("base64url")}.${scryptSync(password, salt, HASH_BYTES, SCRYPT).toString("base64url")}`;
}

export function matchesFingerprint(storedFingerprint: string | undefined, password: string): boolean {
  if (storedFingerprint === undefined) return false;
  const salt = Buffer.from(storedFingerprint.split(".")[0] ?? "", "base64url");
  const expected = Buffer.from(storedFingerprint);
  const actual = Buffer.from(fingerprint(password, salt));
  return expected.length === actual.length && timingSafeEqual(expected, actual);
}

/** A file that cannot be read is not known to be corrupt. */
export function isCredentialFileCorrupt(directory: string): Promise<boolean> {
  return readFile(join(directory, FILE_NAME), "utf8").then(isCorrupt, () => false);
}

function isCorrupt(text: string): boolean {
  try {
    return JSON.parse(text) === null;
  } catch {
    return true;
  }
}

function parse(path: string, text: string): StoredCredentials {
  try {
    const value = JSON.parse(text) as Record<string, unknown> & { readonly seen?: Record<string, unknown> };
    return { known: pickPasswords(value), seen: pickPasswords(value.seen ?? {}) };
  } catch {
    throw new Failure("CREDENTIAL_FILE_FAILED", `credentials file ${path} is corrupt`, {
      hint: "rename the file, and start the sidecar, which receives the passwords from the next leader",
    });
  }
}

function pickPasswords(value: Readonly<Record<string, unknown>>): Partial<Credentials> {
  return Object.fromEntries(ROLES.filter((role) => typeof value[role] === "string").map((role) => [role, value[role]]));
}
