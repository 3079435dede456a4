/** Validates session libraries and the parameters of extensions: docs/development/postgres.md#parameter-validation */
import { type Part, settingValue } from "./parts.js";

/** Cannot exist, so PostgreSQL exits after loading the other libraries, and before it allocates memory. */
const END_OF_LIST = "/dev/null/quorate_end_of_list";
/** A session library may fail for other reasons only because this is not a session. */
const NOT_LOADABLE = /^(FATAL|ERROR):\s+(could not access file|could not load library|incompatible library)/;
const INVALID_PARAMETER =
  /^WARNING:\s+(invalid (value|configuration parameter)|.* is outside the valid range|parameter ".*" requires)/;

export function libraryNames(list: string): readonly string[] {
  const items = [...list.matchAll(/\s*(?:"((?:[^"]|"")*)"|([^,]+))/g)];
  return items.map(([, quoted, plain = ""]) => quoted?.replaceAll('""', '"') ?? plain.trim()).filter(Boolean);
}

/**
 * Returns PostgreSQL's errors, or null.
 * @param runSingleUser returns the error output of `postgres --single` with these further arguments.
 */
export async function checkLibraries(
  parts: readonly Part[],
  runSingleUser: (args: readonly string[]) => Promise<string | null>,
): Promise<string | null> {
  const listed = (kind: string) => {
    const part = parts.findLast(({ name }) => name === `${kind}_preload_libraries`);
    return part === undefined ? [] : libraryNames(settingValue(part));
  };
  const plugins = listed("local").map((name) => (name.includes("/") ? name : `$libdir/plugins/${name}`));
  const [shared, ofSessions] = [listed("shared"), [...listed("session"), ...plugins]];
  if (ofSessions.length === 0 && (shared.length === 0 || !parts.some(({ name }) => name.includes(".")))) return null;
  const list = [...shared, ...ofSessions, END_OF_LIST].map((name) => `"${name.replaceAll('"', '""')}"`).join(",");
  const settings = [`shared_preload_libraries=${list}`, "log_min_messages=warning", "log_error_verbosity=default"];
  const output = (await runSingleUser(settings.flatMap((setting) => ["-c", setting]))) ?? "";
  const errors = output
    .split(/\n(?!HINT|DETAIL)/)
    .filter(
      (message) => INVALID_PARAMETER.test(message) || (NOT_LOADABLE.test(message) && !message.includes(END_OF_LIST)),
    );
  return errors.length === 0 ? null : errors.join("\n");
}
