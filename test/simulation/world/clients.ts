import type { Machine } from "./machine.js";
import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import type { World } from "./world.js";

/** The outcome of a write from the client's perspective. It is unknown if the connection closed during the wait. */
type Outcome = "waiting" | "acknowledged" | "unknown" | "refused";

interface Session {
  readonly postgres: Postgres;
  sessionsTerminated: boolean;
}

const SESSIONS_MAX = 8;

/** Writers that keep a ledger, and readers. They reach every running machine, because only links between nodes fail. */
export class Clients {
  readonly ledger: Outcome[] = [];
  /** Pending writes, each with the server that received it. */
  private readonly sent = new Map<number, Postgres>();
  private readonly rng: Rng;
  private sessions: Session[] = [];

  constructor(private readonly world: World) {
    this.rng = world.rng("client choices");
  }

  /** Writes to a random primary that accepts clients. There may be several. */
  write(among: (machine: Machine) => boolean = () => true): number {
    const { world } = this;
    const id = this.ledger.length;
    const open = world.machines.filter((m) => among(m) && admits(m.postgres) && m.postgres.primary !== null);
    if (open.length === 0) {
      this.ledger.push("refused");
      world.mark("write_refused");
      return id;
    }
    if (open.length > 1) world.mark("two_open_leaders");
    const { postgres } = this.rng.pick(open);
    this.ledger.push("waiting");
    this.sent.set(id, postgres);
    postgres.later(0, () => {
      if (postgres.primary === null || postgres.clientAccess === "closed") {
        this.settle(id, "unknown");
        return;
      }
      this.admitted(postgres);
      if (world.trace !== null) world.log(`${postgres.machine.id} accepts write ${id} under ${postgres.primary}`);
      postgres.commits.begin(id + 1);
    });
    return id;
  }

  read(): void {
    const { world } = this;
    const old = this.sessions;
    const open = world.machines.filter((m) => admits(m.postgres)).map((m) => m.postgres);
    let session: Session;
    if (old.length >= SESSIONS_MAX || (this.rng.below(2) === 0 && old.length > 0)) {
      session = this.rng.pick(old);
      world.mark("read_in_an_old_session");
    } else if (open.length > 0) {
      const postgres = this.rng.pick(open);
      session = { postgres, sessionsTerminated: false };
      this.sessions.push(session);
    } else {
      world.mark("read_refused");
      return;
    }
    const { postgres } = session;
    // A frozen server responds after it resumes, unless the session was terminated meanwhile.
    postgres.later(0, () => {
      if (!session.sessionsTerminated) this.serveRead(postgres);
    });
  }

  private serveRead(postgres: Postgres): void {
    const { world } = this;
    if (postgres.primary === null) {
      world.mark("read_from_standby");
      world.checker.readFromStandby(postgres);
      return;
    }
    world.mark("read_from_leader");
    this.admitted(postgres);
    if (postgres.visible !== null) world.checkerOf(postgres.machine).readFromLeader(postgres, postgres.visible);
  }

  private admitted(postgres: Postgres): void {
    if (postgres.primary !== null) this.world.checkerOf(postgres.machine).admitted(postgres, postgres.primary);
  }

  /** A client cancels its wait, and COMMIT returns with a warning. */
  cancel(): void {
    const waiting = this.world.machines.filter((m) => m.postgres.commits.hasWaiters);
    if (waiting.length === 0) return;
    const write = this.rng.pick(waiting).postgres.commits.cancel();
    if (write === undefined) return;
    this.world.mark("commit_cancelled");
    this.settle(write - 1, "unknown");
  }

  acknowledged(write: number): void {
    this.settle(write - 1, "acknowledged");
  }

  /** Called when the server dies, which leaves the outcome of its pending writes unknown. */
  serverDied(postgres: Postgres): void {
    for (const [id, to] of this.sent) if (to === postgres) this.settle(id, "unknown");
    this.sessionsTerminated(postgres);
  }

  /** Called when all sessions of this server are terminated. */
  sessionsTerminated(postgres: Postgres): void {
    postgres.sessionTerminations++;
    for (const session of this.sessions) if (session.postgres === postgres) session.sessionsTerminated = true;
    this.sessions = this.sessions.filter((s) => !s.sessionsTerminated);
  }

  private settle(id: number, outcome: Outcome): void {
    this.sent.delete(id);
    if (this.ledger[id] === "waiting") this.ledger[id] = outcome;
    this.world.mark(`write_${outcome}`);
  }
}

function admits(postgres: Postgres): boolean {
  return (
    postgres.running && postgres.machine.powered && postgres.clientAccess === "open" && !postgres.probes.refusesClients
  );
}
