/**
 * Builds dist from src. npm runs this script (`prepare`) after `npm ci` in a checkout, before `npm pack`, and when installing
 * from a git URL. It is plain JavaScript because it must also run after `npm ci --omit=dev`, which omits the compiler.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { exitIfUnsupported } from "./bin/node_version.cjs";

exitIfUnsupported();

const ROOT = import.meta.dirname;
const DIST = join(ROOT, "dist");
const LOCAL_MODULES = join(ROOT, "node_modules");
/** Process entry points and package exports, keyed by their name in dist. */
const ENTRIES = {
  main: "startup/load.ts",
  no_debugger: "platform/process/no_debugger.ts",
  fill_compile_cache: "startup/fill_compile_cache.ts",
  base_backup_child: "postgres/clone/base_backup_child.ts",
  prewarm_child: "features/prewarm/prewarm_child.ts",
  pooler_main: "local_cluster/testing/pooler_main.ts",
  supervisor_main: "local_cluster/testing/supervisor_main.ts",
  feed: "features/feed/index.ts",
  testing: "local_cluster/testing/index.ts",
};
/** Copied unchanged into dist, under their base names, for src/platform/process/script_file.ts. */
const SCRIPTS = [
  "admin_client/node/systemd_unit.sh",
  "features/pooler/service/guard.sh",
  "features/pooler/service/resume_databases.cjs",
  "local_cluster/inspect_processes.sh",
  "postgres/backup_repository/dual_archiver.sh",
  "supervision/fencing_watchdog/watchdog.sh",
  "sidecar/http/page_script.js",
];
/** A nested npm inherits options such as --global through the environment. These options override them. */
const NESTED_NPM_OPTIONS = [
  "--no-global",
  "--location=project",
  "--no-dry-run",
  "--no-package-lock-only",
  "--ignore-scripts",
];

/** Runs a command. If it fails, exits with a one-line error and a hint. */
function run(command, args, cwd = ROOT) {
  const { status, error } = spawnSync(command, args, { cwd, stdio: ["ignore", "inherit", "inherit"] });
  if (status === 0) return;
  const reason = error?.message ?? `${command} ${args[0]} exited with status ${status}`;
  process.stderr.write(`quorate is not built: ${reason}. Hint: run \`npm ci --include=dev\` in ${ROOT}\n`);
  process.exit(1);
}

/** @param modules the node_modules directory that contains the compiler and the bundler. */
async function compile(modules) {
  const startedAt = Date.now();
  run(process.execPath, [join(modules, "typescript", "bin", "tsc"), "-p", "tsconfig.build.json"]);
  await bundle(modules);
  chmodSync(join(DIST, "main.js"), 0o755);
  // This build rewrote every current file. Older ones belong to deleted sources and must not be packed.
  const isStale = (path) => lstatSync(path).mtimeMs < startedAt - 1000;
  for (const entry of readdirSync(DIST, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile() && isStale(path)) rmSync(path);
  }
}

/**
 * An `import` of a built-in module evaluates all its exports, and `node:http` then loads an HTTP client. This plugin
 * evaluates only those that are used.
 */
const requiredBuiltins = {
  name: "required-builtins",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === "import-statement" ? { path, namespace: "builtin" } : undefined,
    );
    onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => {
      const names = Object.keys(createRequire(import.meta.url)(path));
      const exports = names.map((name) => `export const ${name} = /* @__PURE__ */ (() => $module.${name})();`);
      return { contents: `const $module = require("${path}"); export default $module; ${exports.join("")}` };
    });
  },
};

/** Bundles the command into one function for src/startup/compile_cache.ts, because V8 exposes its cache only for scripts. */
async function bundleProgram(build, common, outdir) {
  const contents = `if (isWarmUp) await import("./warm_up.ts"); else await import("./load.ts");`;
  const { outputFiles } = await build({
    ...common,
    stdin: { contents, resolveDir: join(ROOT, "src", "startup") },
    define: { ...common.define, "import.meta.url": "moduleUrl" },
    supported: { "dynamic-import": false },
    format: "esm",
    minifyWhitespace: true,
    lineLimit: 200,
    write: false,
  });
  // The bundler leaves such characters in regular expressions. With any that is not ASCII, reading the source takes twice
  // the memory.
  const ascii = outputFiles[0].text.replace(
    /[\u0080-\uffff]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  const program = `(async function (require, moduleUrl, isWarmUp) { "use strict";\n${ascii}})\n`;
  writeFileSync(join(outdir, "program.js"), program);
  return createHash("sha256").update(program).digest("hex").slice(0, 16);
}

/**
 * Bundles the modules, including dependencies, into a few files: loading hundreds of them took longer than most commands.
 * No module is duplicated, so module state is shared. All files are in one directory, so relative paths work from any of them.
 */
async function bundle(modules, outdir = DIST) {
  const { build } = await import(pathToFileURL(join(modules, "esbuild", "lib", "main.js")).href);
  // Imported here, because the npm package contains this script but not that directory.
  const { sourceCommit } = await import("./packaging/source_commit.js");
  const common = {
    absWorkingDir: ROOT,
    bundle: true,
    platform: "node",
    target: "node26",
    // Optional dependencies of features that Quorate does not use. They may not be installed.
    external: ["pg-native", "pg-cloudflare", "@grpc/proto-loader"],
    define: { BUILT_FROM: JSON.stringify(JSON.stringify(sourceCommit(ROOT, process.env))) },
    plugins: [requiredBuiltins],
    logLevel: "warning",
  };
  // The sidecar passes this script to Node.js as its input, so it can import no other file.
  const failsafe = {
    entryPoints: ["src/supervision/failsafe/failsafe_child.ts"],
    outfile: join(outdir, "failsafe.cjs"),
  };
  await build({ ...common, ...failsafe, format: "cjs", minifyWhitespace: true });
  // Written, because on macOS a copy keeps the modification time and would count as stale.
  for (const path of SCRIPTS) writeFileSync(join(outdir, basename(path)), readFileSync(join(ROOT, "src", path)));
  const programHash = await bundleProgram(build, common, outdir);
  const esm = {
    ...common,
    define: { ...common.define, PROGRAM_HASH: JSON.stringify(programHash) },
    outdir,
    format: "esm",
    // CommonJS dependencies need `require`.
    banner: {
      js: 'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);',
    },
  };
  // Every command loads this file first. It has no state to share, and would otherwise import seven others.
  await build({ ...esm, entryPoints: ["src/startup/start.ts"] });
  const entryPoints = Object.entries(ENTRIES).map(([out, path]) => ({ out, in: join("src", path) }));
  return build({ ...esm, entryPoints, metafile: true, splitting: true });
}

/** Installs the compiler and the bundler temporarily, in the versions pinned by package-lock.json. */
async function compileWithTemporaryTools() {
  const tempDir = mkdtempSync(join(tmpdir(), "quorate-build-"));
  process.once("exit", () => rmSync(tempDir, { recursive: true, force: true }));
  const { typescript, esbuild } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")).devDependencies;
  writeFileSync(join(tempDir, "package.json"), JSON.stringify({ devDependencies: { typescript, esbuild } }));
  copyFileSync(join(ROOT, "package-lock.json"), join(tempDir, "package-lock.json"));
  run("npm", ["install", "--silent", "--include=dev", "--include=optional", ...NESTED_NPM_OPTIONS], tempDir);
  await compile(join(tempDir, "node_modules"));
}

/**
 * Works around `npm install -g GIT_URL` before npm 12, which passes --global to the nested npm that prepares the clone. That
 * npm only links the clone into the global directory, where the outer npm then needs a real directory to unpack the package.
 */
function replaceLinkToClone() {
  const installPath = join(process.env.npm_config_global_prefix ?? "", "lib", "node_modules", "quorate");
  if (!lstatSync(installPath, { throwIfNoEntry: false })?.isSymbolicLink()) return;
  if (realpathSync(installPath) !== realpathSync(ROOT)) return;
  rmSync(installPath);
  mkdirSync(installPath);
}

/** Writes the man page, which npm installs for `man quorate`. */
function writeManPage() {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(DIST, "main.js"), "man"], { encoding: "utf8" });
  if (status !== 0) throw new Error(`could not generate the man page: ${stderr}`);
  writeFileSync(join(DIST, "quorate.1"), stdout);
}

/** Optional: a sidecar without this addon runs, and reports that its memory is not locked. */
function compileMemoryLock() {
  if (process.platform !== "linux") return;
  const args = ["-O2", "-shared", "-fPIC", "-o", "dist/memory_lock.node", "src/platform/scheduling/memory_lock.c"];
  const { status, error, stderr } = spawnSync("cc", args, { cwd: ROOT, encoding: "utf8" });
  if (status !== 0 && error?.code !== "ENOENT")
    process.stderr.write(`warning: could not compile memory_lock.c:\n${stderr}`);
}

const isGlobalFromGit = process.env.npm_config_global === "true" && ROOT.includes(join("_cacache", "tmp", "git-clone"));
// Both npm processes run this script. The one that prepares the clone runs first and sets this variable.
const runsAgainLater = isGlobalFromGit && process.env._PACOTE_NO_PREPARE_ !== undefined;

if (process.argv[2] === "--bundle") {
  // `npm run package` bundles into its own directory, and reads from the output which source files were included.
  const { metafile } = await bundle(LOCAL_MODULES, process.argv[3]);
  process.stdout.write(JSON.stringify(Object.keys(metafile.inputs)));
} else if (existsSync(join(ROOT, "src")) && !runsAgainLater) {
  // An unpacked package contains dist but no sources, and skips this.
  if (!existsSync(join(ROOT, "node_modules"))) {
    process.stderr.write("installing dependencies and building quorate; this takes a minute or two\n");
    run("npm", ["ci", "--silent", "--omit=dev", "--omit=optional", ...NESTED_NPM_OPTIONS]);
  }
  // The compiler's executable is an optional dependency, which `npm ci --omit=optional` leaves out.
  const tools = ["typescript", `@typescript/typescript-${process.platform}-${process.arch}`, "esbuild"];
  const hasTools = tools.every((name) => existsSync(join(LOCAL_MODULES, name)));
  if (hasTools) await compile(LOCAL_MODULES);
  else await compileWithTemporaryTools();
  compileMemoryLock();
  run(process.execPath, [join(DIST, "fill_compile_cache.js")]);
  writeManPage();
  if (isGlobalFromGit) replaceLinkToClone();
}
