/** Builds the .rpm with rpmbuild. */
import { join } from "node:path";
import { type Build, maintainerScript, stageSystemPackage } from "./contents.js";
import { ARCHITECTURES, DESCRIPTION, LICENSE, MAINTAINER, PACKAGE_VERSION, SUMMARY, VERSION } from "./metadata.js";
import { ROOT, readText, run, template, writeFile } from "./tools.js";

function spec(build: Build): string {
  const { runtime, release, date } = build;
  const script = (body: string) => maintainerScript(build, body).replaceAll("%", "%%");
  return template("quorate.spec", {
    VERSION: PACKAGE_VERSION,
    RELEASE: `${release}`,
    SUMMARY,
    LICENSE,
    MAINTAINER,
    DESCRIPTION: DESCRIPTION.join("\n"),
    REQUIRES: [`glibc >= ${runtime.glibc}`, ...runtime.requires.map(({ rpm }) => rpm)].join(", "),
    DATE: new Date(date * 1000).toUTCString().replace(/^(\w+), (\d+) (\w+) (\d+).*/, "$1 $3 $2 $4"),
    POSTTRANS: script("after_install"),
    // $1 is the number of versions that remain installed.
    PREUN: script('if [ "$1" = 0 ]; then before_removal; fi'),
    POSTUN: script('if [ "$1" = 0 ]; then after_removal; fi'),
  });
}

/** Returns the path of the package, which is in the directory `work`. */
export function buildRpm(build: Build, work: string): string {
  const root = join(work, "root");
  stageSystemPackage(root, { zshCompletion: "share/zsh/site-functions", licenses: "share/licenses/quorate" }, build);
  writeFile(join(root, "usr/share/licenses/quorate/LICENSE"), readText(ROOT, "LICENSE"));
  writeFile(join(work, "quorate.spec"), spec(build));
  const arch = ARCHITECTURES[build.arch].rpm;
  const name = `quorate-${VERSION}-${build.release}.${arch}.rpm`;
  const macros = {
    _topdir: work,
    _rpmdir: work,
    _tmppath: work,
    _dbpath: join(work, "db"),
    _rpmfilename: name,
    staged: root,
  };
  const defines = Object.entries(macros).flatMap(([macro, value]) => ["--define", `${macro} ${value}`]);
  run("rpmbuild", ["-bb", "--quiet", "--target", `${arch}-linux`, ...defines, join(work, "quorate.spec")], {
    SOURCE_DATE_EPOCH: `${build.date}`,
  });
  return join(work, name);
}
