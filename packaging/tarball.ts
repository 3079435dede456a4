/** Builds the tarball, which runs from any directory. */
import { join } from "node:path";
import { type Build, stage } from "./contents.js";
import { VERSION } from "./metadata.js";
import { ROOT, readText, run, writeFile } from "./tools.js";

const LAYOUT = {
  application: "lib/quorate",
  launcher: "bin/quorate",
  launches: "lib/quorate",
  // The user links this path to the launcher.
  command: "/usr/local/bin/quorate",
  zshCompletion: "share/zsh/site-functions",
  licenses: ".",
};

/** Returns the path of the tarball, which is in the directory `work`. */
export function buildTarball(build: Build, work: string): string {
  const name = `quorate-${VERSION}-linux-${build.arch}`;
  stage(join(work, name), LAYOUT, build);
  writeFile(join(work, name, "LICENSE"), readText(ROOT, "LICENSE"));
  const path = join(work, `${name}.tar.gz`);
  const reproducible = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", `--mtime=@${build.date}`];
  run("tar", [
    "--create",
    "--use-compress-program=gzip -1n",
    ...reproducible,
    "--file",
    path,
    "--directory",
    work,
    name,
  ]);
  return path;
}
