/** The lines of pg_ident.conf that an operator may supply: design/sessions.md#public-sockets */

/** Admits the sidecar while other OS users can reach a socket. */
export const SIDECAR_MAP = "quorate_sidecar";
/** Admits PostgreSQL's OS user as the superuser while client access is open. */
export const SUPERUSER_MAP = "quorate_superuser";

/** Since PostgreSQL 16, these read another file, which could add to any map. */
const DIRECTIVES = ["include", "include_if_exists", "include_dir"];

/** Quotes may begin anywhere in a token, so a map name is limited to the two spellings that need no parser. */
const MAP_NAME = /^[ \t]*(?:([\w.$-]+)|"([^"]+)")(?=[ \t])/;
const FIELD = /(?:"[^"]*"|[^\s"#])+|#.*/g;

/** Returns "error; hint" if the line could affect anything but a map of its own. PostgreSQL checks the rest. */
export function checkIdentLine(line: string): string | undefined {
  const [, bare, quoted] = MAP_NAME.exec(line) ?? [];
  const map = bare ?? quoted;
  const fields = (line.match(FIELD) ?? []).filter((field) => !field.startsWith("#"));
  if (DIRECTIVES.includes(map ?? "") || fields.some((field) => field.startsWith("@")))
    return "user name maps cannot refer to other files; copy their lines instead";
  if (map === undefined || fields.length < 3 || /[\r\n\0]|\\$/.test(line))
    return "not a valid pg_ident.conf line; use the form `MAP SYSTEM-USER ROLE`, on one line";
  if (map === SIDECAR_MAP || map === SUPERUSER_MAP) return `map ${map} is reserved for Quorate; use another name`;
  return undefined;
}

/** Moves a line that passed `checkIdentLine` to another map. */
export function withMapName(line: string, map: string): string {
  return line.replace(MAP_NAME, map);
}

export function isComment(line: string): boolean {
  return /^\s*(#|$)/.test(line);
}

/** Joins continuation lines, and omits comments. */
export function linesOfIdentFile(text: string): readonly string[] {
  const lines = text.replaceAll(/\\\r?\n/g, "").split("\n");
  return lines.map((line) => line.trim()).filter((line) => !isComment(line));
}
