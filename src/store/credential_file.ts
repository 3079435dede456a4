import { randomBytes, scryptSync, timingSafeEqual } from "node:crypto";
import { open, readFile, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { PASSWORD_NOT_KNOWN } from "../core/messages/unadopted.js";
import type { Credentials, MadeCredentials } from "../runtime/ports.js";
import { syncDirectory } from "./state_file.js";

const FILE_NAME = "credentials.json";
const PASSWORD_BYTES = 24;
/** What a founder makes. */
const MADE = /^[\w-]{32}$/;
const SALT_BYTES = 16;
const HASH_BYTES = 32;
/** Some 10 ms, since it holds up the sidecar's loop. */
const SCRYPT = { N: 4096 };
const ROLES = ["superuserPassword", "replicationPassword"] as const;

/** What the file holds. An older sidecar reads the passwords, and drops `seen` with its next write. */
interface Kept {
  readonly known: Partial<Credentials>;
  /** Fingerprints of the configured passwords that this node has applied, or has seen to be in force or outdated. */
  readonly seen: Partial<Credentials>;
}

/**
 * The passwords of the superuser and of the replication role, in each state directory with mode 0600. The leader's are
 * in force, and come to the followers with `Follow`. A configured password replaces them only once, when it has changed:
 * a node whose configuration is outdated must not put an old password back after a failover.
 */
export class CredentialFile {
  private readonly path: string;
  private readonly configured: Partial<Credentials>;
  private kept: Kept;
  private writing: Promise<void> = Promise.resolve();
  private told: () => void = () => undefined;
  /** Configured passwords that are not in force yet: the next leader that has such a one applies it. */
  changed: Partial<Credentials> = {};

  private constructor(path: string, configured: Partial<Credentials>, kept: Kept) {
    this.path = path;
    this.configured = configured;
    this.kept = kept;
  }

  static async open(directory: string, configured: Partial<Credentials>): Promise<CredentialFile> {
    const path = join(directory, FILE_NAME);
    const text = await readFile(path, "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return "{}";
      throw new Error(`${path} cannot be read (${error.message}); make it readable for the user that Quorate runs as`);
    });
    const file = new CredentialFile(path, configured, parse(path, text));
    await file.rememberConfigured();
    file.changed = file.notInForce();
    return file;
  }

  /** The passwords in force, as far as this node knows. Before it knows any, those of its configuration. */
  current(): Credentials | null {
    const { superuserPassword, replicationPassword } = { ...this.configured, ...this.kept.known };
    return superuserPassword === undefined || replicationPassword === undefined
      ? null
      : { superuserPassword, replicationPassword };
  }

  /** The roles for which the configuration names a password that is in force no more, and that nobody will apply. */
  outdated(): readonly (keyof Credentials)[] {
    return this.differing().filter((role) => this.changed[role] === undefined);
  }

  /** Makes the missing passwords. Only a founder may, since it creates the roles with them. An adopted superuser exists. */
  async ensure(adopted = false): Promise<MadeCredentials> {
    const made = () => randomBytes(PASSWORD_BYTES).toString("base64url");
    const superuserPassword = adopted ? PASSWORD_NOT_KNOWN : made();
    const merged = { superuserPassword, replicationPassword: made(), ...this.kept.known, ...this.configured };
    await this.learn(merged);
    return { ...merged, replicationMade: this.replicationMade };
  }

  /** Whether the replication password is a random one of a founder. */
  get replicationMade(): boolean {
    // The configuration of another node may have named the one in force.
    return this.configured.replicationPassword === undefined && MADE.test(this.kept.known.replicationPassword ?? "");
  }

  /** Whether these are the passwords of the file. */
  knows({ superuserPassword, replicationPassword }: Credentials): boolean {
    const { known } = this.kept;
    return known.superuserPassword === superuserPassword && known.replicationPassword === replicationPassword;
  }

  /** Calls `told` whenever other passwords are in force than before. */
  onChange(told: () => void): void {
    this.told = told;
  }

  /** Keeps passwords: they are used once they are on disk. Writes come one after another, since they share a temp file. */
  learn(credentials: Credentials): Promise<void> {
    const written = this.writing.then(() => this.replace(credentials));
    this.writing = written.catch(() => undefined);
    return written;
  }

  private async replace(credentials: Credentials): Promise<void> {
    if (this.knows(credentials)) return;
    const { superuserPassword, replicationPassword } = credentials;
    const known = { superuserPassword, replicationPassword };
    await this.write({ known, seen: this.seenWith(known) });
    this.changed = this.notInForce();
    this.told();
  }

  private differing(): readonly (keyof Credentials)[] {
    const { known } = this.kept;
    return ROLES.filter((role) => {
      const configured = this.configured[role];
      return configured !== undefined && known[role] !== undefined && configured !== known[role];
    });
  }

  private notInForce(): Partial<Credentials> {
    const changed = this.differing().filter((role) => !isOf(this.kept.seen[role], this.configured[role] ?? ""));
    return Object.fromEntries(changed.map((role) => [role, this.configured[role]]));
  }

  private async rememberConfigured(): Promise<void> {
    const seen = this.seenWith(this.kept.known);
    if (ROLES.some((role) => seen[role] !== this.kept.seen[role])) await this.write({ ...this.kept, seen });
  }

  /**
   * A configured password counts as seen once it is in force. On a node that knew no password yet it counts as seen too:
   * a node that is new or was wiped has not been told to change anything.
   */
  private seenWith(known: Partial<Credentials>): Partial<Credentials> {
    const seen = { ...this.kept.seen };
    for (const role of ROLES) {
      const configured = this.configured[role];
      if (configured === undefined || known[role] === undefined || isOf(seen[role], configured)) continue;
      if (configured === known[role] || this.kept.known[role] === undefined) seen[role] = fingerprint(configured);
    }
    return seen;
  }

  private async write(kept: Kept): Promise<void> {
    const temp = `${this.path}.tmp`;
    const handle = await open(temp, "w", 0o600);
    try {
      const seen = Object.keys(kept.seen).length === 0 ? {} : { seen: kept.seen };
      await handle.writeFile(`${JSON.stringify({ ...kept.known, ...seen })}\n`);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temp, this.path);
    await syncDirectory(dirname(this.path));
    this.kept = kept;
  }
}

/** Tells whether a password is the same, and does not tell the password. */
function fingerprint(password: string, salt = randomBytes(SALT_BYTES)): string {
  return `${salt.toString("base64url")}.${scryptSync(password, salt, HASH_BYTES, SCRYPT).toString("base64url")}`;
}

function isOf(print: string | undefined, password: string): boolean {
  if (print === undefined) return false;
  const salt = Buffer.from(print.split(".")[0] ?? "", "base64url");
  const expected = Buffer.from(print);
  const actual = Buffer.from(fingerprint(password, salt));
  return expected.length === actual.length && timingSafeEqual(expected, actual);
}

function parse(path: string, text: string): Kept {
  try {
    const value = JSON.parse(text) as Record<string, unknown> & { readonly seen?: Record<string, unknown> };
    return { known: texts(value), seen: texts(value.seen ?? {}) };
  } catch {
    throw new Error(
      `${path} is damaged; copy it from another node's state directory, or set the passwords in the configuration`,
    );
  }
}

function texts(value: Readonly<Record<string, unknown>>): Partial<Credentials> {
  return Object.fromEntries(ROLES.filter((role) => typeof value[role] === "string").map((role) => [role, value[role]]));
}
