/** Finds secrets that are written in a configuration file, which other local users must then be unable to read. */
import { stat } from "node:fs/promises";
import type { Problem } from "./problems.js";
import { hasSecretOption, isSecretSetting } from "./secrets.js";
import type { ConfigSource, Path } from "./source.js";

/** The keys whose values contain a secret. One that comes from a variable is not in the file. */
export function findSecrets(source: ConfigSource): readonly Path[] {
  const written = (path: Path) => (source.sourceText(path) ?? "").replace(/["']|\$\{\w+\}/g, "");
  const blocks = [["postgres"], ...source.keysAt(["nodes"]).map((id) => ["nodes", id, "postgres"])];
  return blocks.flatMap((block) => {
    const settings = [...block, "settings"];
    const names = source.keysAt(settings).filter((name) => isSecretSetting(name, written([...settings, name])));
    const paths: Path[] = names.map((name) => [...settings, name]);
    for (let line = 0; source.sourceText([...block, "hba", line]) != null; line++)
      if (hasSecretOption(written([...block, "hba", line]))) paths.push([...block, "hba", line]);
    return paths;
  });
}

export async function isWorldReadable(file: string): Promise<boolean> {
  return ((await stat(file)).mode & 0o004) !== 0;
}

export async function exposedSecretWarnings(source: ConfigSource): Promise<readonly Problem[]> {
  const secrets = findSecrets(source);
  if (secrets.length === 0 || !(await isWorldReadable(source.file))) return [];
  const message = "every local user can read this secret; give the file the group postgres and mode 0640";
  return secrets.map((path) => source.problem(path, message));
}
