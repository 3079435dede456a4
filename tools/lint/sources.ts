import { existsSync, readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export interface Source {
  /** Relative to the repository root, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

export const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/** Returns the files of one language under `dir`, excluding generated code. A missing directory has none. */
export function sourcesBelow(dir: string, suffix = ".ts"): readonly Source[] {
  if (!existsSync(`${ROOT}${dir}`)) return [];
  return readdirSync(`${ROOT}${dir}`, { recursive: true, encoding: "utf8" })
    .map((name) => `${dir}/${name.replaceAll("\\", "/")}`)
    .filter((path) => path.endsWith(suffix) && !path.startsWith("src/grpc/gen/"))
    .map((path) => ({ path, text: readFileSync(`${ROOT}${path}`, "utf8") }));
}
