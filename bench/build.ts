import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { driverSettings } from "../src/admin_client/connection/driver_settings.js";
import type { haproxySection } from "../src/config/haproxy_section.js";
import { UsageError } from "./options.js";

/** A version of Quorate, with the client and proxy settings that its own manual recommends. */
export interface Build {
  readonly program: string;
  readonly haproxySection: typeof haproxySection;
  readonly driverSettings: typeof driverSettings;
}

/** @param checkout a built checkout of 0.4.0 or later, or an empty string for this one. */
export async function loadBuild(checkout: string): Promise<Build> {
  const root = resolve(checkout || join(import.meta.dirname, ".."));
  if (!existsSync(join(root, "dist/main.js")))
    throw new UsageError(`could not find a build in ${root}. Hint: run \`npm ci\` in that checkout.`);
  const load = async <K extends keyof Build>(path: string, name: K): Promise<Build[K]> =>
    (await import(pathToFileURL(join(root, path)).href))[name];
  // Up to 0.8.0, the section was in tools/.
  const section = "src/config/haproxy_section.ts";
  const haproxy = existsSync(join(root, section)) ? section : "tools/reference/proxy_configs.ts";
  return {
    program: join(root, "bin/quorate.js"),
    haproxySection: await load(haproxy, "haproxySection"),
    driverSettings: await load("src/admin_client/connection/driver_settings.ts", "driverSettings"),
  };
}

/** The command line that runs a checkout's script, or a package's launcher. */
export function commandOf(program: string): readonly string[] {
  return program.endsWith(".js") ? [process.execPath, program] : [program];
}

/** The script of a built checkout, or the launcher of an unpacked tarball. */
export function programIn(dir: string): string {
  const program = ["bin/quorate.js", "bin/quorate"].map((path) => resolve(dir, path)).find((path) => existsSync(path));
  if (program === undefined)
    throw new UsageError(`could not find Quorate in ${dir}. Hint: name a built checkout or an unpacked tarball.`);
  return program;
}

/** A local cluster starts scripts. For a launcher, this writes one into `dir` that replaces its process with it. */
export async function scriptFor(program: string, dir: string): Promise<string> {
  if (program.endsWith(".js")) return program;
  const [script, launcher] = [join(dir, "launch.cjs"), JSON.stringify(program)];
  await writeFile(script, `process.execve(${launcher}, [${launcher}, ...process.argv.slice(2)]);\n`);
  return script;
}
