/**
 * The generated pg_ident.conf of a running server: Quorate's own maps, then the user's lines.
 * design/sessions.md#public-sockets
 */
import { writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { readIfExists } from "../../platform/exists.js";
import { Mutex } from "../../platform/mutex.js";
import { checkIdentLine, SIDECAR_MAP, SUPERUSER_MAP, withMapName } from "../ident_lines.js";
import { SIDECAR_ROLE } from "../session/local_connector.js";
import { identFilePath, type SafeStartOptions } from "./start_options.js";

const HEADER = "# Written by Quorate, which overwrites every change; set postgres.ident instead.";
/** The map of lines that are only being validated. No generated hba line refers to it. */
const TRIAL_MAP = "quorate_trial";

type Owner = Pick<SafeStartOptions, "stateDir" | "user" | "hba" | "warn">;

export class IdentFile {
  private readonly path: string;
  /** One entry per login in progress. */
  private readonly admitted = new Set<{ readonly role: string }>();
  private readonly writes = new Mutex();

  private constructor(
    private readonly owner: Owner,
    private userLines: readonly string[],
  ) {
    this.path = identFilePath(owner.stateDir);
  }

  /**
   * Writes the file for a start, without the user's lines: a server that finds one invalid line at startup loads no
   * map, which would lock the sidecar out.
   */
  static async create(owner: Owner): Promise<IdentFile> {
    const file = new IdentFile(owner, []);
    await file.write([]);
    return file;
  }

  /** Keeps the user's lines that the previous sidecar wrote, so that clients are not affected. */
  static async attach(owner: Owner): Promise<IdentFile> {
    const lines = ((await readIfExists(identFilePath(owner.stateDir))) ?? "").split("\n");
    return new IdentFile(
      owner,
      lines.filter((line) => !line.startsWith(`${TRIAL_MAP} `) && checkIdentLine(line) === undefined),
    );
  }

  /** Returns whether the file has changed, so that a reload is needed. */
  setUserLines(lines: readonly string[]): Promise<boolean> {
    return this.writes.run(() => {
      this.userLines = lines.filter((line) => checkIdentLine(line) === undefined);
      return this.write([]);
    });
  }

  /**
   * While `login` runs, lets the sidecar's OS user log in as this role wherever pg_hba.conf uses the sidecar's map.
   * @param reload called after each change of the file.
   */
  async withRole<T>(role: string, reload: () => void, login: () => Promise<T>): Promise<T> {
    const entry = { role: quoted(role) };
    const update = () => this.writes.run(() => this.write([])).then(reload);
    this.admitted.add(entry);
    try {
      await update();
      return await login();
    } finally {
      this.admitted.delete(entry);
      await update().catch((error: unknown) =>
        this.owner.warn?.(`could not remove role ${role} from ${this.path}: ${errorMessage(error)}`),
      );
    }
  }

  /**
   * Appends lines that passed `checkIdentLine` while `parse` runs. They are moved to another map, so that a concurrent
   * reload does not apply them. @param parse receives the line number of the first.
   */
  withTrial<T>(lines: readonly string[], parse: (firstLine: number) => Promise<T>): Promise<T> {
    return this.writes.run(async () => {
      try {
        const firstLine = this.lines().length + 1;
        await this.write(lines.map((line) => withMapName(line, `${TRIAL_MAP} `)));
        return await parse(firstLine);
      } finally {
        await this.write([]);
      }
    });
  }

  private lines(): readonly string[] {
    const { user, hba } = this.owner;
    // The same users that can enter the private socket directory.
    const mapped = (map: string, role: string) => [user.name, "root"].map((name) => `${map} ${quoted(name)} ${role}`);
    return [
      HEADER,
      ...mapped(SIDECAR_MAP, quoted(SIDECAR_ROLE)),
      ...[...this.admitted].flatMap(({ role }) => mapped(SIDECAR_MAP, role)),
      ...mapped(SUPERUSER_MAP, quoted(hba.superuser)),
      ...this.userLines,
    ];
  }

  private async write(trial: readonly string[]): Promise<boolean> {
    const content = [...this.lines(), ...trial, ""].join("\n");
    if (content === ((await readIfExists(this.path)) ?? "")) return false;
    await writeFileDurably({ path: this.path, content, user: this.owner.user, sync: "none" });
    return true;
  }
}

/** A leading slash starts a regular expression even inside quotes. */
function quoted(name: string): string {
  if (/^\/|\p{Cc}/u.test(name)) throw new Error(`could not use name ${JSON.stringify(name)} in pg_ident.conf`);
  return `"${name.replaceAll('"', '""')}"`;
}
