/** The secrets that a tool needs, and the files that the sidecar creates for it. */

import { mkdir, readdir } from "node:fs/promises";
import { dirname } from "node:path";
import { Failure } from "../../core/failure.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { readIfExists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { InvalidEncoding, readUserText } from "../../platform/user_text.js";
import type { S3Location } from "./settings.js";

const SECRET_HINT = "the file must contain only the secret, on one line, and be readable by the sidecar's user";
const ENCODING_HINT =
  "save it as UTF-8. Quorate up to 0.7.0 read invalid bytes as U+FFFD, so the passphrase of a repository that it " +
  "encrypted has that character in their place";

/** No message contains any part of the secret. */
export async function readSecret(path: string): Promise<string> {
  const refuse = (detail: string, hint = SECRET_HINT) =>
    new Failure(
      "backup_secret_unreadable",
      `could not read a secret of the backup repository from ${path}: ${detail}`,
      { hint },
    );
  const text = await readUserText(path).catch((error: unknown) => {
    if (error instanceof InvalidEncoding) throw refuse("the file is not valid UTF-8", ENCODING_HINT);
    throw refuse(errorMessage(error));
  });
  const secret = text.trim();
  if (secret === "") throw refuse("the file is empty");
  if (/[\r\n]/.test(secret)) throw refuse("the file has more than one line");
  return secret;
}

export interface S3Keys {
  readonly key: string;
  readonly secret: string;
  readonly token: string | undefined;
}

/** Returns null if neither files nor the environment have static keys. */
export async function readS3Keys({ key_file, secret_file }: S3Location): Promise<S3Keys | null> {
  if (key_file !== null && secret_file !== null)
    return { key: await readSecret(key_file), secret: await readSecret(secret_file), token: undefined };
  const { AWS_ACCESS_KEY_ID: key, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: token } = process.env;
  return key && secret ? { key: key.trim(), secret: secret.trim(), token: token?.trim() || undefined } : null;
}

/** Creates a directory and its missing parents, with access only for the user. */
export async function makePrivateDirectory(path: string, user: OsUser): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let created = path; created.length >= first.length; created = dirname(created)) await chownToUser(user, created);
}

/** The file has mode 0600, and is replaced atomically because a tool may be reading it. */
export async function writeIfChanged(path: string, content: string, user: OsUser): Promise<void> {
  const present = await readIfExists(path);
  if (present !== content) await writeFileDurably({ path, content, user, sync: "file" });
}

/** A tool's own check can be turned off in its configuration, and it would then overwrite the files. */
export async function makeEmptyDirectory(path: string, user: OsUser): Promise<void> {
  await makePrivateDirectory(path, user);
  if ((await readdir(path)).length > 0)
    throw new Failure("restore_directory_not_empty", `could not restore a backup: ${path} is not empty.`);
}
