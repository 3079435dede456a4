/** Generates pgbackrest.conf: https://pgbackrest.org/configuration.html */
import { join } from "node:path";
import type { RepositoryConfig, S3Location } from "../settings.js";
import { readS3Keys, readSecret } from "../tool_files.js";
import { readUserFiles } from "./setup.js";

const HEADER = "# Written by Quorate, which overwrites every change.";

type Options = Record<string, string | null | undefined>;

/** The result contains the secrets. */
export async function configFileText(config: RepositoryConfig, directory: string): Promise<string> {
  const { repository, passphrase_file } = config;
  if (repository.kind === "config_file") return `${HEADER}\n${await readUserFiles(config, repository)}\n`;
  const options: Options = {
    // The default locations are shared by all nodes of a host, and are not writable in a container.
    "lock-path": join(directory, "lock"),
    "spool-path": join(directory, "spool"),
    "log-level-file": "off",
    // Otherwise a backup first waits for a spread checkpoint, which takes minutes.
    "start-fast": "y",
    // A database has thousands of small files, and each would be one request to an object store.
    "repo1-bundle": repository.kind === "s3" ? "y" : null,
    "repo1-path": "path" in repository ? repository.path : null,
    ...(repository.kind === "s3" && (await s3Options(repository))),
    "repo1-cipher-type": passphrase_file === null ? null : "aes-256-cbc",
    "repo1-cipher-pass": passphrase_file === null ? null : await readSecret(passphrase_file),
    ...config.options,
  };
  const lines = Object.entries(options).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []));
  return [HEADER, "[global]", ...lines, ""].join("\n");
}

async function s3Options(s3: S3Location): Promise<Options> {
  const keys = await readS3Keys(s3);
  return {
    "repo1-type": "s3",
    "repo1-s3-bucket": s3.bucket,
    "repo1-s3-endpoint": s3.endpoint,
    "repo1-s3-region": s3.region,
    "repo1-s3-uri-style": s3.uri_style,
    "repo1-storage-ca-file": s3.ca_file,
    // An instance role needs the option `repo1-s3-key-type: auto`, so that forgotten keys cause a clear error.
    "repo1-s3-key-type": keys === null && process.env.AWS_WEB_IDENTITY_TOKEN_FILE ? "web-id" : null,
    "repo1-s3-key": keys?.key,
    "repo1-s3-key-secret": keys?.secret,
    "repo1-s3-token": keys?.token,
  };
}
