import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../../src/local_cluster/free_ports.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { giveTo } from "../../src/platform/os_user.js";
import { testUser } from "../pg/harness/instance.js";
import { type Answers, answersOf } from "./answers.js";
import { founding, type Part, tableOf, type World } from "./part.js";
import { PlainPostgres, StatementRefused } from "./plain.js";
import { standing } from "./standing.js";

/** The result of running a world on standalone PostgreSQL. */
export interface Trial {
  /** Empty if the world is valid. */
  readonly illegal: readonly Illegal[];
  readonly answers: Answers;
}

/** Something that standalone PostgreSQL rejects. */
export interface Illegal {
  readonly why: string;
  /** Null if the responsible part is unknown. */
  readonly part: Part | null;
}

/** Checks that standalone PostgreSQL starts with this world, restarts, and serves the application. */
export async function tryPlain(world: World, binDir: string): Promise<Trial> {
  const root = await mkdtemp(join(tmpdir(), "quorate-plain-"));
  await giveTo(testUser, root);
  const [port = 0] = await freePorts(1);
  const plain = new PlainPostgres({ binDir, dataDir: join(root, "home", "pgdata"), port, socketDir: root });
  const { names, server, initdb } = world;
  const application = { user: names.role, database: names.database };
  const work = (n: number) => [{ sql: `insert into ${tableOf(names)} (n) values (${n})` }];
  const end = standing(async () => {
    await plain.destroy();
    await rm(root, { recursive: true, force: true });
  });
  try {
    await plain.make(initdb ?? [], server);
    await plain.start();
    const refused = await refusedBy(plain, world);
    if (refused.length > 0) return illegal(refused);
    await plain.sql(work(-1), application);
    await plain.stop();
    await plain.start();
    await plain.sql(work(-2), application);
    const count = await plain.sql([{ sql: `select count(*) from ${tableOf(names)}` }], application);
    if (count !== "2") return illegal([{ why: `the application found ${count} of its 2 rows`, part: null }]);
    return { illegal: [], answers: await answersOf({ host: HOST, port, ...application }) };
  } catch (error) {
    return illegal([{ why: (error as Error).message, part: null }]);
  } finally {
    await end();
  }
}

/** Runs all statements, continuing after a rejected one, so that one run validates every part. */
async function refusedBy(plain: PlainPostgres, world: World): Promise<readonly Illegal[]> {
  const refused: Illegal[] = [];
  let last: Part | null = null;
  for (const statement of founding(world)) {
    const part = statement.of ?? null;
    if (part !== null && refused.some((one) => one.part === part)) continue;
    try {
      await plain.sql([statement], { database: world.names.database });
      last = part;
    } catch (error) {
      const why = (error as Error).message;
      // If the login fails, the previous statement broke it.
      if (!(error instanceof StatementRefused)) return [...refused, { why, part: last }];
      refused.push({ why, part });
      if (part === null) break;
    }
  }
  return refused;
}

function illegal(found: readonly Illegal[]): Trial {
  return { illegal: found, answers: new Map() };
}
