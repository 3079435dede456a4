/** @module-tag gate */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { validateFirstRecord } from "../../../../src/features/adoption/service/first_record_validation.js";
import type { AdoptionOptions } from "../../../../src/features/adoption/service/session.js";
import { openUnmanagedSession } from "../../../../src/features/adoption/service/session.js";
import { takeOver } from "../../../../src/features/adoption/service/take_over.js";
import { readPostmasterPid } from "../../../../src/postgres/data_directory/postmaster_pid.js";
import { within } from "../../harness/waiting.js";
import { adoptionOptionsOf, REPLICATION_ROLE } from "../../server_harness/adoption_options.js";
import { Cluster } from "../../server_harness/replication_cluster.js";
import type { Node } from "../../server_harness/replication_node.js";

/** Everything that a validation could leave behind. */
const CATALOG_STATE = `
  select (select json_agg(a order by oid) from pg_authid a)::text as roles,
         (select json_agg(n order by oid) from pg_namespace n where nspname !~ '^pg_(toast_)?temp')::text as schemas,
         (select count(*)::int from pg_class) as relations,
         (select count(*)::int from pg_shdescription) as comments,
         (select count(*)::int from pg_locks where pid <> pg_backend_pid()) as locks`;

const BLOCKING_EVENT_TRIGGER = `
  create function public.no_ddl() returns event_trigger language plpgsql as $$begin raise 'ddl_forbidden'; end$$;
  create event trigger "No DDL" on ddl_command_start execute function public.no_ddl();
  alter event trigger "No DDL" enable always`;

describe("validation of the first leader's writes before an adoption", () => {
  let cluster: Cluster;
  let primary: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  afterAll(() => cluster?.destroy());
  // synchronous_standby_names lists a standby that never connects, so a synchronous commit would hang.
  beforeEach(async () => {
    primary = await cluster.node("n1");
  });
  afterEach(() => cluster.reset());

  async function validate(more: Partial<AdoptionOptions> = {}) {
    const postmaster = await readPostmasterPid(primary.dataDir);
    if (postmaster === null) throw new Error("primary is not running");
    return validateFirstRecord({ ...adoptionOptionsOf(primary), ...more }, () =>
      openUnmanagedSession({ ...adoptionOptionsOf(primary), ...more }, postmaster),
    );
  }

  const catalogState = async () => (await primary.session.query(CATALOG_STATE))[0];

  it("passes on an unmanaged primary, also with a superuser password, and leaves nothing behind", async () => {
    await primary.start({ standby: false });
    const before = await catalogState();
    expect(await validate()).toBeNull();
    expect(await validate({ password: "super", replicationPassword: "its own" })).toBeNull();
    expect(await catalogState()).toEqual(before);
  });

  it("refuses a role quorate_sidecar whose members would become superusers", async () => {
    await primary.start({ standby: false });
    await primary.write("create role quorate_sidecar; create role app in role quorate_sidecar");
    expect((await validate())?.code).toBe("role_taken");
  });

  it("reports a blocking event trigger, and passes once it is no longer ENABLE ALWAYS", async () => {
    await primary.start({ standby: false });
    await primary.write(BLOCKING_EVENT_TRIGGER);
    const before = await catalogState();
    const refused = await validate();
    // Since PostgreSQL 17, no event trigger fires in the sidecar's sessions.
    if (cluster.binaries.major >= 17) expect(refused).toBeNull();
    else {
      expect(refused?.reason).toMatch(/"No DDL".*ddl_forbidden/);
      expect(refused?.nextStep).toContain('ALTER EVENT TRIGGER "No DDL" ENABLE');
    }
    expect(await catalogState()).toEqual(before);
    await primary.write('alter event trigger "No DDL" enable');
    expect(await validate()).toBeNull();
  });

  it("reports the library that rejects the password", async () => {
    await primary.start({ standby: false, settings: { shared_preload_libraries: "passwordcheck" } });
    expect(await validate({ replicationPassword: "another" })).toBeNull();
    expect(await validate({ replicationPassword: REPLICATION_ROLE })).toMatchObject({
      reason: expect.stringContaining("passwordcheck"),
      nextStep: expect.stringContaining("postgres.settings"),
    });
    // The check is repeated before the server is stopped, because days may have passed since the request.
    const late = {
      ...adoptionOptionsOf(primary),
      replicationPassword: REPLICATION_ROLE,
      followers: [],
      warn: () => {},
      timed: () => {},
    };
    await expect(takeOver(late)).rejects.toThrow("passwordcheck");
    expect(await primary.recovering()).toBe(false);
  });

  it("does not wait for a lock held by a user", async () => {
    await primary.start({ standby: false });
    await primary.write(`create role ${REPLICATION_ROLE}`);
    const user = await primary.connect();
    try {
      await user.query(`begin; alter role ${REPLICATION_ROLE} connection limit 7`);
      const refused = await within("the validation", 30_000, validate({ replicationPassword: "another" }));
      expect(refused?.reason).toContain("lock timeout");
    } finally {
      await user.close();
    }
  });
});
