/** The area of a test file: the code whose change makes `npm run test:all` repeat the file. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** The subjects of test directories. Any other directory tests the one of the same name in src, if there is one. */
const SUBJECTS: readonly (readonly [RegExp, string])[] = [
  [/^test\/(features\/\w+)\/.*/, "src/$1"],
  [/^test\/(sim|datadriven)\/.*/, "src/core src/sidecar/event_loop test/traces"],
  [/^test\/(tidy|reference|package)\/.*/, "src docs"],
  [/^test\/hosts\/.*/, "deploy/ansible packaging"],
  [/^test\/kubernetes\/.*/, "deploy/helm src/features/kubernetes"],
  [/^test\/containers\/.*/, "deploy/docker"],
  [/^test\/packaging\/.*/, "deploy packaging"],
  [/^test\/(\w+)\/.*/, "src/$1"],
];

/** Covers the file, its directory's subject, and the modules of src that it imports directly. */
export function areaDigest(root: string, file: string): string {
  const subject = SUBJECTS.find(([pattern]) => pattern.test(file));
  const directories = subject === undefined ? [] : file.replace(...subject).split(" ");
  const imports = readFileSync(join(root, file), "utf8").matchAll(/"((?:\.\.\/)+src\/[\w/]+)\.js"/g);
  const modules = [...imports].map(([, path]) => join(dirname(file), `${path}.ts`));
  const hash = createHash("sha256");
  const add = (path: string): void => {
    const stats = statSync(join(root, path), { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of readdirSync(join(root, path)).sort()) add(join(path, name));
    else if (stats !== undefined) hash.update(path).update(readFileSync(join(root, path)));
  };
  for (const path of [file, ...directories, ...modules]) add(path);
  return hash.digest("hex").slice(0, 16);
}
