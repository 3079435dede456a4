import { readFile, writeFile } from "node:fs/promises";
import { parse, stringify } from "yaml";

/** The parts of quorate.yaml that scenarios change. */
export interface ConfigFile {
  founded?: boolean;
  policy: unknown;
  nodes: Record<string, { [key: string]: unknown }>;
  rejoin?: { keep_wal?: string; max_rate?: string };
  postgres: {
    settings: Record<string, string | number | boolean>;
    bin_dir?: string;
    hba?: string[];
    superuser?: { user?: string; password_file?: string };
    replication?: { user?: string; password_file?: string };
  };
}

/** Edits the file, and returns its previous text. */
export async function editConfig(path: string, edit: (file: ConfigFile) => void): Promise<string> {
  const before = await readFile(path, "utf8");
  const file = parse(before) as ConfigFile;
  edit(file);
  await writeFile(path, stringify(file));
  return before;
}

/** The paths at which `quorate tls init` writes this node's files. */
export function certificatesOf(id: string): Readonly<Record<string, string>> {
  const dir = `quorate-tls/nodes/${id}`;
  return { ca: `${dir}/ca.crt`, cert: `${dir}/tls.crt`, key: `${dir}/tls.key` };
}
