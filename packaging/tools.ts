/** Runs the external programs of a package build, and writes its files. */
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("..", import.meta.url));
export const CACHE = join(ROOT, "node_modules/.cache/quorate-package");

/** A failure that the user can fix. It is printed without a stack trace. */
export class BuildError extends Error {}

const INSTALL_HINTS = {
  "dpkg-deb": "install the package dpkg",
  rpmbuild: "install the package rpm (Debian) or rpm-build (Fedora)",
  readelf: "install the package binutils",
  tar: "install GNU tar",
  gzip: "install the package gzip",
  micromamba: "install micromamba, or pass an unpacked Node.js distribution with --runtime",
  docker: "install Docker, or omit --image",
  helm: "install Helm",
  git: "install git",
} as const;
export type Tool = keyof typeof INSTALL_HINTS;

export const isInstalled = (program: string): boolean => spawnSync(program, ["--version"]).error === undefined;

export function requireTools(tools: readonly Tool[]): void {
  const missing = [...new Set(tools)].filter((tool) => !isInstalled(tool));
  if (missing.length > 0)
    throw new BuildError(
      missing.map((tool) => `could not find ${tool} in PATH. Hint: ${INSTALL_HINTS[tool]}.`).join("\n"),
    );
}

/** Returns the standard output. */
export function run(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): string {
  return runWithStderr(command, args, env).stdout;
}

export function runWithStderr(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const { status, signal, error, stdout, stderr } = spawnSync(command, args, {
    cwd: ROOT,
    env: { ...process.env, LC_ALL: "C", ...env },
    encoding: "utf8",
    maxBuffer: 256 * 1024 * 1024,
  });
  if (status === 0) return { stdout, stderr };
  const reason = error?.message ?? `${signal ?? `exit status ${status}`}\n${stdout}${stderr}`.trimEnd();
  throw new BuildError(`could not run ${[command, ...args].join(" ")}: ${reason}`);
}

/** npm runs scripts in the root of the checkout, wherever the user is. */
export const userPath = (path: string) => resolve(process.env.INIT_CWD ?? ".", path);

export function writeFile(path: string, content: string | Uint8Array, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  chmodSync(path, mode);
}

export function readText(...path: string[]): string {
  return readFileSync(join(...path), "utf8");
}

export function readJson<T>(...path: string[]): T {
  return JSON.parse(readText(...path)) as T;
}

/** Reads a file of packaging/files and replaces each @NAME@. */
export function template(name: string, values: Readonly<Record<string, string>>): string {
  return readText(ROOT, "packaging/files", name).replace(/@([A-Z_]+)@/g, (_, key: string) => {
    const value = values[key];
    if (value === undefined) throw new Error(`no value for @${key}@ in ${name}`);
    return value;
  });
}

/** Runs a script's main function, and prints a BuildError as one message. */
export function runMain(main: () => void): void {
  // The modes in a package must not depend on the caller's umask.
  process.umask(0o022);
  try {
    main();
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    process.stderr.write(`${error.message}\n`);
    process.exitCode = 1;
  }
}
