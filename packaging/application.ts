/** Builds the part of a package that is the same for every architecture. */
import { readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type Component, VERSION } from "./metadata.js";
import { BuildError, ROOT, readJson, readText, run, writeFile } from "./tools.js";

export interface Application {
  /** Contains bin, commit_guard, dist and package.json, in the layout of the npm package but without node_modules. */
  readonly dir: string;
  /** The npm packages that are bundled into dist. */
  readonly components: readonly Component[];
  readonly manPage: string;
  readonly completion: { readonly bash: string; readonly zsh: string };
}

/** Bundles the sources again, so that a package never contains an outdated dist. */
export function buildApplication(dir: string): Application {
  const inputs = JSON.parse(run(process.execPath, ["build.js", "--bundle", join(dir, "dist")])) as string[];
  writeFile(join(dir, "package.json"), `${JSON.stringify({ name: "quorate", version: VERSION, type: "module" })}\n`);
  // Without the interpreter line, which would run the node in PATH.
  writeFile(join(dir, "dist/main.js"), readText(dir, "dist/main.js").replace(/^#!.*\n/, ""));
  writeFile(join(dir, "bin/quorate.js"), 'await import("../dist/start.js");\n');
  for (const name of ["Makefile", "quorate_commit_guard.c"])
    writeFile(join(dir, "commit_guard", name), readText(ROOT, "commit_guard", name));
  // The launcher starts this name, so hints in messages call the command `quorate`.
  symlinkSync("quorate.js", join(dir, "bin/quorate"));
  const quorate = (...args: string[]) => run(process.execPath, [join(dir, "bin/quorate"), ...args]);
  const packageDirs = inputs.flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const components = [...new Set(packageDirs)].sort().map((path) => npmComponent(path, inputs));
  return {
    dir,
    components: [...new Map(components.map((component) => [component.purl, component])).values()],
    manPage: quorate("man"),
    completion: { bash: quorate("completion", "bash"), zsh: quorate("completion", "zsh") },
  };
}

/** The copyright notices at the top of a package's bundled files. The bundler removes these comments. */
function fileHeaders(path: string, inputs: readonly string[]): string {
  const files = inputs.filter((input) => input.startsWith(`${path}/`));
  const headers = files.flatMap((file) => /^\/\/ Copyright.*\n(\/\/.*\n)*/m.exec(readText(ROOT, file))?.[0] ?? []);
  return [...new Set(headers)].join("\n");
}

function npmComponent(path: string, inputs: readonly string[]): Component {
  const dir = join(ROOT, path);
  const manifest = readJson<{ name: string; version: string; license?: string }>(dir, "package.json");
  const { name, version } = manifest;
  const texts = (pattern: RegExp) =>
    readdirSync(dir)
      .filter((file) => pattern.test(file))
      .map((file) => readText(dir, file))
      .join("\n");
  // Some packages have their license only in the README or in their source files.
  const licenseText =
    texts(/^(licen[sc]e|copying|notice)/i) ||
    /^#+ licen[sc]e[\s\S]*/im.exec(texts(/^readme/i))?.[0] ||
    fileHeaders(path, inputs);
  const isMit = licenseText.includes("Permission is hereby granted, free of charge");
  const license = manifest.license ?? (isMit ? "MIT" : "");
  if (license === "" || licenseText === "") throw new BuildError(`could not find the license of npm package ${name}`);
  return { name, version, license, licenseText, purl: `pkg:npm/${name.replace("@", "%40")}@${version}` };
}
