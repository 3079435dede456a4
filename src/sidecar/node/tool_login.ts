/** The login of a backup tool that connects to the local server: design/sessions.md#sessions-of-programs */
import { Failure } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import type { ToolLogin } from "../../postgres/backup_repository/repository.js";
import { readDataMajorVersionSync } from "../../postgres/binaries/selection.js";
import { findAdminLogin } from "../../postgres/session/admin_login.js";
import { formatOptions, sqlOptions } from "../../postgres/session/startup_options.js";

interface Server {
  readonly dataDir: string;
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
}

/** Not cached, because an administrator may disable either role at any time. */
export async function findToolLogin({ dataDir, ...server }: Server): Promise<ToolLogin> {
  try {
    const major = readDataMajorVersionSync(dataDir);
    if (major === null) throw new Error(`could not read PG_VERSION in ${dataDir}`);
    const { loginRole, options } = await findAdminLogin({ ...server, major, warn: () => undefined });
    return {
      role: loginRole,
      toolOptions: sqlOptions(major, {}),
      commandOptions: `${options} ${formatOptions({ default_transaction_read_only: "off" })}`,
    };
  } catch (cause) {
    const reason = `could not find a login for the backup tool: ${errorMessage(cause)}`;
    throw new Failure("backup_tool_failed", reason, { cause });
  }
}
