import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Driver } from "../../src/admin_client/connection/driver_settings.js";
import { UsageError } from "../options.js";

const run = promisify(execFile);

export const source = (name: string): string => join(import.meta.dirname, "programs", name);
export const CLASS_PATH = ["postgresql", "HikariCP", "slf4j-api", "slf4j-nop"]
  .map((jar) => `/usr/share/java/${jar}.jar`)
  .join(":");
export const GO = ["GO111MODULE=off", "CGO_ENABLED=0", "GOPATH=/usr/share/gocode", "go"];

/** Debian 12's psycopg and asyncpg are too old. */
const PYTHON_HOME = join(tmpdir(), "quorate-drivers");
const PYTHON = existsSync(PYTHON_HOME) ? join(PYTHON_HOME, "bin/python3") : "python3";
const NODE = [process.execPath, "--import", "tsx"];

export interface Prerequisite {
  /** A command that prints the version, or fails. */
  readonly version: readonly string[];
  readonly install: string;
}

export interface Program extends Prerequisite {
  /** Builds the program for a file with the output of `quorate uri`, and returns its command. */
  prepare(settingsFile: string): Promise<readonly string[]>;
}

export function debian(...packages: readonly string[]): Prerequisite {
  const script = 'for p; do dpkg -s "$p" | grep -q "ok installed" || exit; done; dpkg-query -W "$@"';
  return { version: ["sh", "-c", script, "sh", ...packages], install: `apt-get install ${packages.join(" ")}` };
}

function python(module: string, minimum: string): Program {
  const check = `assert [*map(int, v.split(".")[:2])] >= [${minimum}]`;
  return {
    version: [PYTHON, "-c", `from ${module} import __version__ as v; ${check}; print("${module}", v)`],
    install: `micromamba create -p ${PYTHON_HOME} -c conda-forge 'psycopg>=3.2' 'asyncpg>=0.30'`,
    prepare: async (file) => [PYTHON, "-u", source(`with_${module}.py`), file],
  };
}

export function programs(binDir: string): Readonly<Record<Driver, Program>> {
  const psql = existsSync(join(binDir, "psql")) ? join(binDir, "psql") : "psql";
  return {
    libpq: {
      version: [psql, "--version"],
      install: "apt-get install postgresql-client",
      prepare: async (file) => [...NODE, source("libpq.ts"), psql, file],
    },
    psycopg: python("psycopg", "3, 2"),
    asyncpg: python("asyncpg", "0, 30"),
    jdbc: {
      ...debian("libpostgresql-jdbc-java", "libhikaricp-java", "default-jdk-headless"),
      prepare: async (file) => [
        "java",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-XX:-UsePerfData",
        "-cp",
        CLASS_PATH,
        source("Jdbc.java"),
        file,
      ],
    },
    pgx: {
      ...debian("golang-github-jackc-pgx-v4-dev", "golang-golang-x-sys-dev", "golang-go"),
      async prepare(file) {
        await writeFile(`${file}.go`, await goProgram(await readFile(file, "utf8")));
        await run("env", [...GO, "build", "-o", `${file}.bin`, `${file}.go`]);
        return [`${file}.bin`];
      },
    },
    rails: { ...debian("ruby-activerecord", "ruby-pg"), prepare: async (file) => ["ruby", source("rails.rb"), file] },
    "node-postgres": {
      version: [process.execPath, "-p", "'node-postgres ' + require('pg/package.json').version"],
      install: "npm ci",
      prepare: async (file) => [...NODE, source("node_postgres.ts"), file],
    },
  };
}

export async function goProgram(settings: string): Promise<string> {
  return `${await readFile(source("pgx.go"), "utf8")}\n${settings}`;
}

/** Returns the versions, or throws with the commands that install whatever is missing. */
export async function requireInstalled(prerequisites: readonly Prerequisite[]): Promise<readonly string[]> {
  const [versions, missing] = [new Set<string>(), new Set<string>()];
  for (const { version, install } of prerequisites) {
    const result = await run("env", version).catch(() => null);
    if (result === null) missing.add(install);
    else for (const line of result.stdout.trim().split("\n")) versions.add(line.replace("\t", " "));
  }
  if (missing.size === 0) return [...versions];
  throw new UsageError(
    `drivers or proxies are missing. Hint: select others with --drivers and --routes, or run:\n${[...missing].join("\n")}`,
  );
}
