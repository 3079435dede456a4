/** docs/security/roles.md#changing-a-password */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Credentials } from "../../../src/core/ports.js";
import { feedPassword } from "../../../src/postgres/roles/feed_role.js";
import { passwordMatches } from "../../../src/postgres/session/scram_verifier.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { HEAL_MS } from "../harness/cluster.js";
import { followHint, paste, problemsWith, untilHint } from "../harness/hints.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";

const CHANGED = "superuser_password_changed";
const shared = sharedCluster({}, (nodes) =>
  nodes.map((node) => (node.id === "n3" ? { ...node, witness: true } : node)),
);

const password = (options: string, input = "") => paste(shared(), `quorate password ${options}`, { input });
const stored = async (id: string): Promise<Credentials> =>
  JSON.parse(await readFile(join(shared().node(id).dataDir, "state", "credentials.json"), "utf8"));
const sql = async (text: string) => shared().queryValue(await shared().leader(), text);
const hasPassword = async (role: string, expected: string) =>
  passwordMatches(await sql(`select rolpassword from pg_authid where rolname = '${role}'`), expected);
const untilNoWarning = () =>
  expect.poll(() => problemsWith(shared(), CHANGED), { timeout: HEAL_MS, interval: 500 }).toEqual([]);

// Follows postgres/roles/repairs.ts: password
// Follows commands/psql.ts: password
test("a rotation reaches all members under load, and outlasts a switchover", async () => {
  const cluster = shared();
  await cluster.untilHealthy();
  const load = await loadOn(cluster);
  const before = await stored("n1");
  const { code, stdout } = await password("--rotate --json");
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { changed: ["superuser", "replication"], pending: [] }]);
  const after = await stored("n1");
  expect(Object.values(after).filter((each) => Object.values(before).includes(each))).toEqual([]);
  expect(await stored("n2")).toEqual(after);
  expect((await stored("n3")).replicationPassword).toBe(after.replicationPassword);
  expect(JSON.stringify(await stored("n3")) + stdout + cluster.logTail()).not.toContain(after.superuserPassword);
  expect(await paste(cluster, "quorate switchover")).toMatchObject({ code: 0 });
  await cluster.untilHealthy();
  expect(await hasPassword("postgres", (await password("--node n2")).stdout.trimEnd())).toBe(true);
  expect(await hasPassword("quorate_replication", after.replicationPassword)).toBe(true);
  expect(await hasPassword("quorate_feed", feedPassword(after))).toBe(true);
  await load.stopAndVerify();
});

// Follows postgres/roles/password_problems.ts: password, password
// Follows admin_client/connection/passwords.ts: password, password, password
test("a password from ALTER ROLE is reported until it is accepted, forgotten or replaced", async () => {
  await sql("alter role postgres password 'by mistake'");
  const restore = `--node ${await shared().leader()}`;
  await followHint(shared(), await untilHint(shared(), CHANGED), "quorate password --restore", restore);
  await untilNoWarning();

  await sql("alter role postgres password 'chösen one'");
  const hint = await untilHint(shared(), CHANGED);
  expect((await password(restore)).stderr).toContain("quorate password --accept");
  expect(errorCode(await password("--accept", "another\n"))).toBe("password_mismatch");
  expect(errorCode(await password("--accept", "chösen one \n"))).toBe("password_white_space");
  expect(errorCode(await password("--accept"))).toBe("missing_argument");
  await followHint(shared(), hint, "quorate password --accept", "", { input: "\uFEFFchösen one\r\n" });
  for (const id of ["n1", "n2"]) expect((await password(`--node ${id}`)).stdout).toBe("chösen one\n");
  await untilNoWarning();

  await sql("alter role postgres password 'of a secret manager'");
  await untilHint(shared(), CHANGED);
  expect(await password("--forget")).toMatchObject({ code: 0 });
  await untilNoWarning();
  expect(JSON.parse((await password("--rotate --json")).stdout)).toMatchObject({ changed: ["replication"] });
  expect(await hasPassword("postgres", "of a secret manager")).toBe(true);
  const unmanaged = await password("--node n1");
  expect(errorCode(unmanaged)).toBe("password_not_managed");
  await followHint(shared(), unmanaged.stderr, "quorate password --accept", "", { input: "of a secret manager" });
  expect(await password("--forget")).toMatchObject({ code: 0 });
  await followHint(shared(), unmanaged.stderr, "quorate password --rotate superuser");
  expect(await hasPassword("postgres", (await stored("n2")).superuserPassword)).toBe(true);
});

test("a member that is down needs --force, and receives the passwords when it returns", async () => {
  const cluster = shared();
  const { leader } = await cluster.untilHealthy();
  const follower = leader === "n1" ? "n2" : "n1";
  const before = await stored(leader);
  await cluster.killNode(follower);
  const refused = await password("--rotate");
  expect([refused.code, errorCode(refused), await stored(leader)]).toEqual([4, "node_unconfirmed", before]);
  expect(JSON.parse((await password("--rotate --force --json")).stdout)).toMatchObject({ pending: [follower] });
  cluster.start(follower);
  await cluster.untilHealthy();
  expect(await stored(follower)).toEqual(await stored(leader));
  expect(await stored(follower)).not.toEqual(before);
});
