import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { RELEASE_MAJORS } from "../../../packaging/commit_guard.js";
import { listFiles } from "../../../packaging/contents.js";
import { ARCHITECTURES, NODE_VERSION, VERSION } from "../../../packaging/metadata.js";
import { ROOT, readJson, readText } from "../../../packaging/tools.js";
import { demoShape, statusShape } from "../../../src/json_output/schemas.js";
import { prebuiltName } from "../../../src/postgres/commit_guard/location.js";
import { firstSkip, NEEDS_LINUX, skipUnless } from "../../support/runner/skip.js";
import { dockerSkipReason } from "../containers/docker.js";
import { Engine, type Host } from "../hosts/engine.js";
import { buildImage } from "../hosts/images.js";
import { ARCH, needsPrograms } from "./prerequisites.js";

const execute = promisify(execFile);
const noDocker = await dockerSkipReason();
const POLL = { timeout: 180_000, interval: 500 };
const TARBALL = `quorate-${VERSION}-linux-${ARCH}`;
const LIB = "/usr/lib/quorate";

const deb = (release: number) => `quorate_${VERSION}${release === 1 ? "" : `-${release}`}_${ARCH}.deb`;
const rpm = (release: number) => `quorate-${VERSION}-${release}.${ARCHITECTURES[ARCH].rpm}.rpm`;
/** Debian's rpm has an empty database, so it cannot check dependencies. */
const FORMATS = [
  {
    format: "deb",
    unit: "quorate",
    prepare: "true",
    install: (release: number) => `dpkg --install /srv/${deb(release)}`,
    verify: "dpkg --verify quorate",
    remove: "dpkg --purge quorate",
  },
  {
    format: "rpm",
    unit: "quorate@n3",
    prepare: "apt-get update -qq && apt-get install -y -qq --no-install-recommends rpm",
    install: (release: number) => `rpm --upgrade --replacepkgs --nodeps /srv/${rpm(release)}`,
    verify: "rpm --verify --nodeps quorate",
    remove: "rpm --erase --nodeps quorate",
  },
];

/** Three nodes on one host. The slow clone lets the test see its process. */
const CONFIG = `cluster: shop
policy: majority
rejoin: { max_rate: 4MB }
timings: { detect: 15s }
nodes:
${[1, 2, 3].map((n) => `  n${n}: { host: 127.0.0.1, port: 744${n}, postgres: { port: 544${n} } }`).join("\n")}
`;

const TOOLS = needsPrograms("micromamba", "dpkg-deb", "rpmbuild", "readelf", "gcc");

describe("packages", firstSkip(NEEDS_LINUX, TOOLS), () => {
  let out: string;
  beforeAll(async () => {
    out = mkdtempSync(join(tmpdir(), "quorate-test-packages-"));
    for (const release of [1, 2, 3]) {
      const formats = release === 1 ? [] : ["--format", "deb", "--format", "rpm"];
      const args = ["--arch", ARCH, "--release", `${release}`, "--out", out, ...formats];
      await execute("npm", ["run", "-s", "package", "--", ...args], { cwd: ROOT });
    }
  });
  afterAll(() => rmSync(out, { recursive: true, force: true }));

  test("lintian finds no errors", needsPrograms("lintian"), async () => {
    const { stdout } = await execute("lintian", ["--profile", "debian", "--fail-on", "error", join(out, deb(1))]);
    expect(stdout).not.toMatch(/^E:/m);
  });

  describe("contents", () => {
    let root: string;
    beforeAll(async () => {
      root = mkdtempSync(join(tmpdir(), "quorate-test-unpacked-"));
      await execute("dpkg-deb", ["--raw-extract", join(out, deb(1)), join(root, "deb")]);
      await execute("tar", ["-xzf", join(out, `${TARBALL}.tar.gz`), "-C", root]);
    });
    afterAll(() => rmSync(root, { recursive: true, force: true }));

    test("no path of the build machine is included", async () => {
      const paths = [ROOT, out, "quorate-package/", join(homedir(), ".local/share/mamba")];
      const header = await execute("rpm", ["--query", "--xml", "--package", join(out, rpm(1))]);
      const leaks = (content: Buffer | string) => paths.some((path) => content.includes(path));
      expect(leaks(header.stdout)).toBe(false);
      expect(listFiles(root).filter((file) => leaks(readFileSync(join(root, file))))).toEqual([]);
    });

    test("each major version has a commit guard", () => {
      for (const dir of ["deb/usr/lib/quorate/package", `${TARBALL}/lib/quorate`])
        expect(listFiles(join(root, dir))).toEqual(expect.arrayContaining(RELEASE_MAJORS.map(prebuiltName)));
    });

    test("OpenSSL reads its configuration and modules only from a directory that root owns", () => {
      const library = readFileSync(join(root, TARBALL, "lib/quorate/runtime/lib/libcrypto.so.3"), "latin1");
      const dirs = [...library.matchAll(/(?:OPENSSL|ENGINES|MODULES)DIR: "([^"]*)"/g)].map(([, dir]) => dir);
      expect(dirs).toEqual(Array(3).fill(expect.stringMatching(/^\/usr\/lib\/quorate\//)));
    });

    test("the runtime loads no library of the host but glibc, and has certificate authorities", async () => {
      const node = join(root, TARBALL, "lib/quorate/runtime/bin/node");
      const script = "JSON.stringify([process.report.getReport().sharedObjects, tls.getCACertificates().length])";
      const [libraries, authorities] = JSON.parse((await execute(node, ["-p", script], { env: {} })).stdout);
      const fromHost = (libraries as string[]).filter((path) => !path.startsWith(root));
      expect(fromHost.filter((path) => !/linux-vdso|ld-linux|\/lib(c|m|dl|rt|pthread)\.so/.test(path))).toEqual([]);
      expect(authorities).toBeGreaterThan(0);
    });

    test("the bill of materials and the licenses cover the runtime and the npm packages", () => {
      const { components } = readJson<{ components: { name: string; purl: string }[] }>(out, `${TARBALL}.cdx.json`);
      expect(components.map(({ name }) => name)).toEqual(
        expect.arrayContaining(["nodejs", "openssl", "icu", "libstdcxx", "pg", "pg-protocol", "@grpc/grpc-js"]),
      );
      const licenses = readText(root, TARBALL, "third-party-licenses.txt");
      expect(components.filter(({ purl }) => !licenses.includes(purl))).toEqual([]);
    });
  });

  // n3 runs from the package, and n1 and n2 from the tarball. The tests of a format continue from each other.
  describe.for(FORMATS)(
    "$format on a host without Node.js",
    skipUnless(noDocker === null, noDocker ?? ""),
    (manager) => {
      const { unit } = manager;
      let engine: Engine;
      let host: Host;
      let firstVersion: string;
      const output = async (command: string) => (await host.run(`set -e; ${command}`)).trim();
      const mainPid = () => output(`systemctl show --property=MainPID --value ${unit}`);
      const status = async () => statusShape.parse(JSON.parse(await output("quorate status -o json || true")));

      beforeAll(async () => {
        engine = new Engine(`quorate-packages-${process.pid}`, "10.213.47", await buildImage("postgres"));
        await engine.createNetwork();
        host = await engine.boot("host", `${engine.prefix}.1`);
        await host.upload(`${out}/.`, "/srv");
        // The base image tells dpkg to omit documentation.
        await output(`${manager.prepare}; rm -f /etc/dpkg/dpkg.cfg.d/docker; systemctl stop postgresql`);
        expect((await host.tryRun("command -v node")).code).toBe(1);
      });
      afterAll(() => engine?.remove());

      test("installation starts nothing, and warns about the copies that shadow it", async () => {
        const copies = [
          "/usr/local/bin/quorate",
          "/usr/lib/node_modules/quorate",
          "/etc/systemd/system/quorate-pooler.service",
        ];
        await output(`tar -xzf /srv/${TARBALL}.tar.gz -C /opt; ln -s /opt/${TARBALL}/bin/quorate ${copies[0]}
        install -D /bin/false ${copies[1]}/bin/quorate.js; ln -s ../lib/node_modules/quorate/bin/quorate.js /usr/bin/quorate
        cp /opt/${TARBALL}/lib/systemd/system/quorate-pooler.service ${copies[2]}
        ln -s /bin/false /usr/local/bin/node`);
        const printed = await output(`${manager.install(1)} 2>&1`);
        for (const path of copies) expect(printed).toContain(path);
        expect(await output("/usr/bin/quorate version")).toContain(NODE_VERSION);
        expect(await output("systemctl show --property=ActiveState,UnitFileState --value quorate")).toBe(
          "inactive\ndisabled",
        );
        expect(await output("ls -A /etc/quorate")).toBe("");
        expect(await output(manager.verify)).toBe("");
      });

      test("the demo loses no row", async () => {
        const report = demoShape.parse(JSON.parse(await output("/usr/bin/quorate demo -o json")));
        expect(report).toMatchObject({ ok: true, verify: { lost: 0 } });
      });

      test("a running sidecar keeps its files through a reinstallation and two upgrades", async () => {
        await host.write("/etc/quorate/quorate.yaml", CONFIG);
        await output(`for n in n1 n2 n3; do ln -s quorate.yaml /etc/quorate/$n.yaml; echo QUORATE_NODE=$n >/etc/default/quorate-$n; done
        cp /etc/default/quorate-n3 /etc/default/quorate`);
        // On an overloaded machine, systemd's timeouts would restart the sidecar whose process the tests follow.
        await output("mkdir /etc/systemd/system/service.d");
        await host.write(
          "/etc/systemd/system/service.d/test.conf",
          "[Service]\nWatchdogSec=0\nTimeoutStartSec=infinity\n",
        );
        await output("systemctl daemon-reload");
        firstVersion = await output(`readlink -f ${LIB}/current`);
        // Through the hard link, this makes the installed release 1 differ from the one that is installed again.
        await output(`echo '// other content' >>${LIB}/package/dist/main.js; systemctl enable --now ${unit}`);
        const checksums = `cd ${firstVersion}; find . -type f | sort | xargs md5sum`;
        const [pid, files] = [await mainPid(), await output(checksums)];
        expect(await output(`cut -d '' -f 1 /proc/${pid}/cmdline`)).toBe(`${firstVersion}/runtime/bin/node`);

        for (const release of [1, 2, 3]) {
          await output(manager.install(release));
          expect(await output(manager.verify)).toBe("");
          expect(await output(`diff -r -x compile_cache ${LIB}/package ${LIB}/current/`)).toBe("");
          expect(await output(`ls ${LIB}/current/dist/compile_cache`)).not.toBe("");
          expect(await output(checksums)).toBe(files);
          expect(await mainPid()).toBe(pid);
        }
        // The running version, the previous one and the current one.
        expect((await output(`ls ${LIB}/versions`)).split("\n")).toHaveLength(3);
      });

      test("that sidecar then clones in a child process of its own version", async () => {
        await output(`cp /opt/${TARBALL}/lib/systemd/system/quorate@.service /etc/systemd/system/tarball@.service
        systemctl daemon-reload; systemctl start tarball@n1 tarball@n2`);
        const children = `ps -ww -o args= --ppid ${await mainPid()} || true`;
        await expect.poll(() => output(children), POLL).toContain(`${firstVersion}/dist/base_backup_child.js`);
        await expect.poll(async () => (await host.tryRun("quorate status")).code, POLL).toBe(0);
      });

      test("after a restart, the next installation deletes the unused version", async () => {
        await output(`systemctl restart ${unit}`);
        // The old failsafe process runs until the next one is ready.
        await expect.poll(() => output("ps -ww -e -o args="), POLL).not.toContain(`${firstVersion}/`);
        await output(manager.install(3));
        expect((await output(`ls -d ${LIB}/versions/*`)).split("\n")).not.toContain(firstVersion);
        const guarded = Array(3).fill({ commit_guard: true, pending_restart: [] });
        await expect.poll(async () => (await status()).nodes, POLL).toMatchObject(guarded);
        await expect.poll(async () => (await host.tryRun("quorate status")).code, POLL).toBe(0);
      });

      test("removal switches over, stops PostgreSQL, and leaves the data and the configuration", async () => {
        await output("quorate switchover --to n3 --deadline 60s");
        await expect.poll(async () => (await host.tryRun("quorate status")).code, POLL).toBe(0);
        await output(`quorate psql -- -c 'create table kept as select 47 as n'; ${manager.remove}`);

        const data = "/var/lib/quorate/shop/n3/pgdata";
        expect(await output(`/usr/lib/postgresql/*/bin/pg_controldata ${data}`)).toMatch(/cluster state: +shut down/);
        expect(await mainPid()).toBe("0");
        expect(await output(`journalctl --unit ${unit} --output cat`)).toContain('"mark":"drained"');
        await expect.poll(async () => (await status()).leader, POLL).toMatch(/^n[12]$/);
        await expect.poll(() => output("quorate psql -- -Atc 'table kept' || true"), POLL).toBe("47");
        expect(await output("cat /etc/quorate/quorate.yaml")).toBe(CONFIG.trim());
        const leftovers = `ls -d ${LIB} /usr/bin/quorate /etc/systemd/system/*.wants/quorate* 2>/dev/null || true`;
        expect(await output(leftovers)).toBe("");
      });
    },
  );
});
