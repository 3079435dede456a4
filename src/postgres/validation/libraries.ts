/** Validates session libraries and the parameters of extensions: design/server.md#parameter-validation */
import type { Refused } from "./find_rejected.js";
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

/**
 * Finds the lists of session libraries that would fail every login, as a library does that must be preloaded by the
 * postmaster.
 * @param openSession returns the error output of a session with only these parameters, or null on success.
 */
export async function checkSessionLibraries(
  parts: readonly Part[],
  openSession: (settings: Record<string, string>) => Promise<string | null>,
): Promise<readonly Refused[]> {
  const needed = parts.filter(({ name }) => /\.|^(shared_preload_libraries|dynamic_library_path)$/.test(name));
  let settings = Object.fromEntries(needed.map((part) => [part.name, settingValue(part)]));
  for (const name of ["session_preload_libraries", "local_preload_libraries"]) {
    const part = parts.findLast((each) => each.name === name);
    if (part === undefined || settingValue(part) === "") continue;
    const without = settings;
    settings = { ...without, [name]: settingValue(part) };
    const output = await openSession(settings);
    if (output === null) continue;
    const error = /^FATAL:.*/m.exec(output)?.[0] ?? output;
    // The temporary cluster may lack a file or parameter of the node. `checkLibraries` has found the libraries.
    if (NOT_LOADABLE.test(error) || (await openSession(without)) !== null) return [];
    return [{ parts: [part], serverError: error.replace(/^FATAL:\s+/, "") }];
  }
  return [];
}
