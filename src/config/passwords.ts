import { stat } from "node:fs/promises";
import { lookUp } from "../core/lookup.js";
import { errorMessage } from "../platform/errors.js";
import { shellQuote } from "../platform/shell_quote.js";
import { readAtMost } from "../platform/tls/files.js";
import { decodeUserText, InvalidEncoding } from "../platform/user_text.js";
import type { Problem } from "./problems.js";
import { type Passwords, passwordKey, type RoleName, resolvePath } from "./resolve.js";
import type { FileConfig } from "./schema.js";
import { type ConfigSource, nodeKeyPath } from "./source.js";

export interface PasswordsResult {
  readonly passwords: Passwords;
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
}

type Environment = Readonly<Record<string, string | undefined>>;

const VARIABLES: Readonly<Record<RoleName, string>> = {
  superuser: "QUORATE_SUPERUSER_PASSWORD",
  replication: "QUORATE_REPLICATION_PASSWORD",
};
/** The permission bits for group and others. */
const GROUP_OTHER_BITS = 0o077;
/** As for a TLS key, the group may read a file that root owns. Kubernetes mounts secrets this way. */
const GROUP_OTHER_BITS_IF_ROOT = 0o037;
const BYTES_MAX = 65_536;

/**
 * Reads the passwords of the nodes `ids` from the environment, or else from the configured files. No message contains
 * any part of a password.
 */
export async function readPasswords(
  source: ConfigSource,
  file: FileConfig,
  ids: readonly string[],
  env: Environment,
): Promise<PasswordsResult> {
  const passwords = new Map<string, { password: string; file?: string }>();
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  for (const id of ids) {
    for (const role of rolesOf(file, id)) {
      const keyPath = nodeKeyPath(source, id, ["postgres", role, "password_file"]);
      const path = lookUp(file.nodes, id)?.postgres?.[role]?.password_file ?? file.postgres?.[role]?.password_file;
      const fromEnv = lookUp(env, VARIABLES[role]);
      if (fromEnv !== undefined && fromEnv !== "") {
        if (path !== undefined)
          warnings.push(
            source.problem(
              keyPath,
              `ignored because ${VARIABLES[role]} is set and takes precedence; remove one of the two`,
            ),
          );
        passwords.set(passwordKey(id, role), { password: fromEnv });
      } else if (path !== undefined) {
        const absolute = resolvePath(source.file, path);
        const read = await readPasswordFile(absolute);
        if (read.kind === "read") passwords.set(passwordKey(id, role), { password: read.password, file: absolute });
        else problems.push(source.problem(keyPath, read.message));
      }
      const { password = "", file: origin = VARIABLES[role] } = passwords.get(passwordKey(id, role)) ?? {};
      if (password !== password.trim())
        warnings.push(
          source.problem(
            keyPath,
            `the password in ${origin} begins or ends with white space. Unless it is already in effect, the cluster ` +
              "refuses to set it; remove the white space",
          ),
        );
    }
  }
  return { passwords, problems, warnings };
}

/** A witness has no superuser, so its host does not need that password. */
function rolesOf(file: FileConfig, id: string): readonly RoleName[] {
  return lookUp(file.nodes, id)?.witness === true ? ["replication"] : ["superuser", "replication"];
}

type FileRead =
  { readonly kind: "read"; readonly password: string } | { readonly kind: "refused"; readonly message: string };

export async function readPasswordFile(path: string): Promise<FileRead> {
  const refused = (message: string): FileRead => ({ kind: "refused", message });
  try {
    const { mode, uid } = await stat(path);
    if ((mode & (uid === 0 ? GROUP_OTHER_BITS_IF_ROOT : GROUP_OTHER_BITS)) !== 0) {
      return refused(
        `${path} has group or world access (mode ${(mode & 0o777).toString(8)}); run \`chmod 600 ` +
          `${shellQuote(path)}\``,
      );
    }
    const bytes = await readAtMost(path, BYTES_MAX);
    if (bytes === null) return refused(`${path} is too large for a password file; it must contain only the password`);
    const password = decodeUserText(bytes).replace(/[\r\n]\s*$/, "");
    if (password === "") return refused(`${path} is empty; it must contain the password on a single line`);
    if (/[\r\n]/.test(password)) return refused(`${path} has more than one line; it must contain only the password`);
    return { kind: "read", password };
  } catch (error) {
    if (error instanceof InvalidEncoding)
      return refused(
        `${path} is not valid UTF-8; save it as UTF-8. Quorate up to 0.7.0 read invalid bytes as U+FFFD, so a ` +
          "password that it has set has that character in their place",
      );
    const cause =
      (error as NodeJS.ErrnoException).code === "ENOENT"
        ? "does not exist"
        : `could not be read: ${errorMessage(error)}`;
    return refused(`${path} ${cause}; create it with the password, readable only by the sidecar's user`);
  }
}
