import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { programOutput } from "../../platform/process/run_program.js";
import type { Binaries } from "../binaries/binaries.js";

export const MODULE_NAME = "quorate_commit_guard";
/** Defined by the module since 0.9.0. */
const SUBSCRIPTIONS_PARAMETER = `${MODULE_NAME}.protects_subscriptions`;

const TIMEOUT_MS = 10_000;

/** @throws if the installation has no pg_config, like the one from npm. */
export async function pgConfig({ binDir }: Binaries, option: string): Promise<string> {
  return (
    await programOutput(join(binDir, "pg_config"), [option], { env: {}, timeoutMs: TIMEOUT_MS, keepsPriority: true })
  ).trim();
}

/** Where the module for these binaries belongs, whether or not it is installed. */
export async function modulePath(binaries: Binaries): Promise<string> {
  const dir = process.env.QUORATE_COMMIT_GUARD_DIR || (await pgConfig(binaries, "--pkglibdir"));
  return resolve(dir, `${MODULE_NAME}.so`);
}

/** The path of a package's module, relative to the application's directory. */
export const prebuiltName = (major: number): string => `commit_guard/prebuilt/${major}/${MODULE_NAME}.so`;

/** This code runs directly in dist. The path changes with every upgrade of the package. */
export function prebuiltPath({ major }: Binaries): string {
  return fileURLToPath(new URL(`../${prebuiltName(major)}`, import.meta.url));
}

/** Remembers the answer of pg_config, because the sidecar searches every few seconds. */
export class ModuleLocator {
  private installed: { readonly binDir: string; readonly path: string } | null = null;

  /** Returns the modules that exist for these binaries. One built on this host comes first, unless it is outdated. */
  async find(binaries: Binaries): Promise<string[]> {
    const { binDir } = binaries;
    if (this.installed?.binDir !== binDir) {
      const canLocate = process.env.QUORATE_COMMIT_GUARD_DIR || existsSync(join(binDir, "pg_config"));
      // A failing pg_config must not hide the package's module. `quorate commit-guard install` reports its error.
      const path = canLocate ? await modulePath(binaries).catch(() => null) : null;
      this.installed = path === null ? null : { binDir, path };
    }
    const found = [...(this.installed === null ? [] : [this.installed.path]), prebuiltPath(binaries)].filter(
      existsSync,
    );
    const [own, packaged] = found;
    return own === undefined || packaged === undefined || (await isCurrent(own)) ? found : [packaged, own];
  }
}

/** An upgrade does not replace a module that was built on the host. Its test reports a file that cannot be read. */
function isCurrent(path: string): Promise<boolean> {
  return readFile(path).then(
    (module) => module.includes(SUBSCRIPTIONS_PARAMETER),
    () => true,
  );
}

export const NO_MODULE = "no module is installed, and this build of Quorate includes none";

/** The path as an element of `shared_preload_libraries`. */
export function libraryEntry(path: string): string {
  return `"${path.replaceAll('"', '""')}"`;
}
