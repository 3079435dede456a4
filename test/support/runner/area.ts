/** The area of a test file: the code whose change makes `npm run test:all` repeat the file. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

/** Every real cluster runs this code. */
const SIDECAR = "src/core src/postgres src/sidecar src/grpc src/witness src/commands/run";

/** The subjects of test directories. The first match applies. */
const SUBJECTS: readonly (readonly [RegExp, string])[] = [
  [/^test\/cluster\/(features\/\w+)\/.*/, `src/$1 ${SIDECAR}`],
  [/^test\/cluster\/.*/, SIDECAR],
  [/^test\/(simulation|traces)\/.*/, "src/core src/sidecar/event_loop test/traces spec"],
  [/^test\/model_checking\/.*/, "spec test/model_checking"],
  [/^test\/deployment\/hosts\/.*/, "deploy/ansible packaging"],
  [/^test\/deployment\/kubernetes\/.*/, "deploy/helm src/features/kubernetes"],
  [/^test\/deployment\/containers\/.*/, "deploy/docker"],
  [/^test\/deployment\/packages\/npm_contents.*/, "src docs"],
  [/^test\/deployment\/packages\/.*/, "deploy packaging"],
  [/^test\/support\/.*/, "test/support"],
  [/^test\/unit\/tools\/.*/, "src docs tools"],
  [/^test\/unit\/bench\/.*/, "bench"],
  [/^test\/unit\/(contract\/.*|[^/]+$)/, "src"],
  [/^test\/unit\/((features\/)?\w+)\/.*/, "src/$1"],
];

/** The directories that a test file covers. */
export function subjectsOf(file: string): readonly string[] {
  const subject = SUBJECTS.find(([pattern]) => pattern.test(file));
  if (subject === undefined) throw new Error(`${file} has no entry in SUBJECTS`);
  return file.replace(...subject).split(" ");
}

/** Covers the file, its directory's subject, and the modules of src that it imports directly. */
export function areaDigest(root: string, file: string): string {
  const directories = subjectsOf(file);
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
