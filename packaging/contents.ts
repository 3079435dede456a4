/** Lays out the files of a package in a staging directory. */
import { lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Application } from "./application.js";
import type { Modules } from "./commit_guard.js";
import { thirdPartyLicenses } from "./components.js";
import { type Architecture, PACKAGE_VERSION } from "./metadata.js";
import type { Runtime } from "./runtime.js";
import { BuildError, ROOT, readText, template, writeFile } from "./tools.js";

/** Everything that goes into the packages of one architecture. */
export interface Build {
  readonly arch: Architecture;
  /** The package revision. */
  readonly release: number;
  /** In seconds since 1970. */
  readonly date: number;
  readonly application: Application;
  readonly runtime: Runtime;
  readonly modules: Modules;
}

/** Where a format puts things, relative to its prefix. */
interface Layout {
  readonly application: string;
  readonly launcher: string;
  /** The directory that the launcher runs, relative to the parent of the launcher's directory. */
  readonly launches: string;
  /** The absolute path by which the units run the launcher. */
  readonly command: string;
  readonly zshCompletion: string;
  readonly licenses: string;
}

const UNITS = ["quorate.service", "quorate@.service", "quorate-pooler.service"];
const DATA_FILES = [
  "quorate.example.yaml",
  "quorate.rules.yml",
  "quorate.grafana.json",
  "read_your_writes.sql",
  "commit_outcome.sql",
];
const DOCUMENTS = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "docs", "design"];

export function listFiles(dir: string): string[] {
  const paths = readdirSync(dir, { recursive: true, encoding: "utf8" });
  return paths.filter((path) => !lstatSync(join(dir, path)).isDirectory()).sort();
}

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path);
}

/** Copies a file or directory, without the modes that it has in the checkout. */
function copy(from: string, to: string): void {
  const stats = lstatSync(from);
  if (stats.isSymbolicLink()) link(readlinkSync(from), to);
  else if (stats.isDirectory()) for (const name of readdirSync(from)) copy(join(from, name), join(to, name));
  else writeFile(to, readFileSync(from));
}

export const compress = (text: string): Buffer => gzipSync(text, { level: 9 });

/** The units in deploy/ find quorate in PATH, where an installation from npm could come first. */
export function packagedUnit(name: string, command: string): string {
  const unit = readText(ROOT, "deploy", name);
  const start = /^(?:#.*\n)*ExecStart=\/usr\/bin\/env quorate /m;
  if (!start.test(unit)) throw new BuildError(`could not find the ExecStart line of deploy/${name}`);
  return unit
    .replace(start, `ExecStart=${command} `)
    .replace("ExecReload=/usr/bin/env quorate ", `ExecReload=${command} `)
    .replace(/^(?:#.*\n)*/, "# An upgrade replaces this file. Use `systemctl edit` to change a setting.\n")
    .replace(/^Description=.*\n/m, "$&Documentation=man:quorate(1)\n");
}

export function stage(prefix: string, layout: Layout, { application, runtime, modules }: Build): void {
  const at = (...path: string[]) => join(prefix, ...path);
  copy(application.dir, at(layout.application));
  for (const [name, path] of modules.files) copy(path, at(layout.application, name));
  for (const file of runtime.files)
    writeFile(
      at(layout.application, "runtime", file),
      readFileSync(join(runtime.dir, file)),
      file === "bin/node" ? 0o755 : 0o644,
    );
  writeFile(at(layout.launcher), template("launcher.sh", { APPLICATION: layout.launches }), 0o755);
  for (const name of UNITS) writeFile(at("lib/systemd/system", name), packagedUnit(name, layout.command));
  writeFile(at("share/man/man1/quorate.1.gz"), compress(application.manPage));
  writeFile(at("share/bash-completion/completions/quorate"), application.completion.bash);
  writeFile(at(layout.zshCompletion, "_quorate"), application.completion.zsh);
  // Not in share/doc, which minimal installations omit.
  for (const name of DATA_FILES) copy(join(ROOT, "deploy", name), at("share/quorate", name));
  for (const name of DOCUMENTS) copy(join(ROOT, name), at("share/doc/quorate", name));
  writeFile(
    at(layout.licenses, "third-party-licenses.txt"),
    thirdPartyLicenses([...runtime.components, ...application.components]),
  );
}

/** The file system of the .deb and the .rpm. */
export function stageSystemPackage(
  root: string,
  layout: Pick<Layout, "zshCompletion" | "licenses">,
  build: Build,
): void {
  const launcher = "lib/quorate/bin/quorate";
  // The units avoid /usr/bin/quorate, which `npm uninstall -g quorate` deletes if npm's prefix is /usr.
  const paths = { application: "lib/quorate/package", launcher, launches: "current", command: `/usr/${launcher}` };
  stage(join(root, "usr"), { ...layout, ...paths }, build);
  link(`../${launcher}`, join(root, "usr/bin/quorate"));
  mkdirSync(join(root, "etc/quorate"), { recursive: true });
}

/** A maintainer script, without an interpreter line: the functions of lifecycle.sh, then `body`. */
export function maintainerScript({ release }: Build, body: string): string {
  return `set -e\n${template("lifecycle.sh", { VERSION: `${PACKAGE_VERSION}-${release}` })}\n${body}\n`;
}
