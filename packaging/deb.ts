/** Builds the .deb with dpkg-deb. */
import { createHash } from "node:crypto";
import { lstatSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Build, compress, listFiles, maintainerScript, stageSystemPackage } from "./contents.js";
import { DESCRIPTION, MAINTAINER, PACKAGE_VERSION, SUMMARY, VERSION } from "./metadata.js";
import { ROOT, readText, run, template, writeFile } from "./tools.js";

const SCRIPTS = {
  // The abort-* actions follow a failed upgrade or removal, which leaves the active version as it was.
  postinst: 'if [ "$1" = configure ]; then after_install; fi',
  prerm: 'if [ "$1" = remove ]; then before_removal; fi',
  postrm: "case $1 in remove | purge) after_removal ;; esac",
};

/** For the fencing watchdog. Debian Policy allows only a versioned dependency on an essential package. */
const BASH = "bash (>= 4.4)";

function control({ arch, release, runtime }: Build, sizeKb: number): string {
  return `Package: quorate
Version: ${PACKAGE_VERSION}-${release}
Architecture: ${arch}
Maintainer: ${MAINTAINER}
Installed-Size: ${sizeKb}
Depends: ${[`libc6 (>= ${runtime.glibc})`, ...runtime.requires.map(({ deb }) => deb), BASH].join(", ")}
Suggests: postgresql, pgbouncer, pgbackrest
Section: database
Priority: optional
Description: ${SUMMARY}
${DESCRIPTION.map((line) => ` ${line}\n`).join("")}`;
}

function changelog({ release, date }: Build): string {
  return `quorate (${PACKAGE_VERSION}-${release}) stable; urgency=medium

  * Quorate ${VERSION}. See changelog.gz for the changes.

 -- ${MAINTAINER}  ${new Date(date * 1000).toUTCString().replace("GMT", "+0000")}
`;
}

/** Returns the path of the package, which is in the directory `work`. */
export function buildDeb(build: Build, work: string): string {
  const root = join(work, "root");
  stageSystemPackage(root, { zshCompletion: "share/zsh/vendor-completions", licenses: "share/doc/quorate" }, build);
  const doc = join(root, "usr/share/doc/quorate");
  writeFile(join(doc, "copyright"), template("copyright", {}));
  writeFile(join(doc, "changelog.gz"), compress(readText(ROOT, "CHANGELOG.md")));
  writeFile(join(doc, "changelog.Debian.gz"), compress(changelog(build)));
  writeFile(join(root, "usr/share/lintian/overrides/quorate"), template("lintian-overrides", {}));

  const files = listFiles(root).filter((path) => lstatSync(join(root, path)).isFile());
  const sizeKb = files.reduce((sum, path) => sum + Math.ceil(lstatSync(join(root, path)).size / 1024), 0);
  const md5 = (path: string) =>
    createHash("md5")
      .update(readFileSync(join(root, path)))
      .digest("hex");
  writeFile(join(root, "DEBIAN/md5sums"), files.map((path) => `${md5(path)}  ${path}\n`).join(""));
  writeFile(join(root, "DEBIAN/control"), control(build, sizeKb));
  for (const [name, body] of Object.entries(SCRIPTS))
    writeFile(join(root, "DEBIAN", name), `#!/bin/sh\n${maintainerScript(build, body)}`, 0o755);

  const path = join(work, `quorate_${VERSION}${build.release === 1 ? "" : `-${build.release}`}_${build.arch}.deb`);
  // xz takes a minute, and dpkg before Debian 12 cannot read zstd.
  run("dpkg-deb", ["--root-owner-group", "-Zgzip", "-z1", "--build", root, path], {
    SOURCE_DATE_EPOCH: `${build.date}`,
  });
  return path;
}
