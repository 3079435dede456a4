import type { InitialRuleset } from "../../src/core/ruleset/ruleset.js";
import { withPromise } from "../../src/core/state/durable.js";
import { rulesShown } from "../core/rules_order.js";
import { failOperation } from "./altered.js";
import { changeFrom, cohortFrom, rulesFrom } from "./change_text.js";
import { deliverAck, writeAt } from "./clients.js";
import { craft, policyFrom, zoneIn } from "./craft.js";
import { durableLoss, establishedLeaders, newestLeader, rogueTerms } from "./judge.js";
import { leaseLine } from "./lease_line.js";
import { leave } from "./leave.js";
import { nodeLine, voteLine } from "./node_line.js";
import { adoptFrom, orderFrom } from "./order_text.js";
import { poolersSay, routeLine } from "./poolers.js";
import { RULESETS_DROPPED } from "./postgres_table.js";
import { probeFrom } from "./probe_text.js";
import { moveTo, sayOnlyCopy, switchOnOld } from "./second_copy.js";
import { simulate } from "./simulate.js";
import { lookAgain, writeBefore } from "./unadopted.js";
import { keptText } from "./witness.js";
import { World } from "./world.js";

/**
 * A script consists of blocks: commands, a line of dashes, and the trace that they must give. The commands:
 *
 *   cluster n1 n2/b n3! [POLICY] [leases] [progress]   machines with this configuration, none started; `!`: its file says that it
 *                                              never leads, `*`: a witness, `/`: its zone. POLICY is `majority`, or else: craft.ts
 *   spare n4 of n1 n2 n3 [majority | ..] [leases]   machines that are no part of that configuration
 *   start N... · crash N... · restart N...     power on, power off (sidecar and Postgres), both
 *   dies-within-record N                       power off, while N writes a record of which its followers have a part
 *   replay-lags N on|after K|off               its replay stops now, or after K records; it reaches the end of the log
 *   keeps-part N                               N cannot get rid of such a part
 *   sidecar-dies N [with-its-fuse] · kill-postgres N   one of the two; the fuse leaves a record for the next sidecar
 *   fuse-deaf N                                the fuse gets no more news: its record stays as it is
 *   leave N MS                                 the sidecar restarts on purpose, and says that it is back within MS
 *   rulesets-gone N                            the leader looks for its ruleset records, and they are gone
 *   drop-rulesets N                            another program drops the table of rulesets: a record in the WAL
 *   wipe N · wipe-data N                       state file and data are lost, or the data alone
 *   move N PLACE · old-machine N [untold]      while N is down: its `data_dir` is copied to another place; the old copy is
 *                                              there instead of the new one, on a file system that does not say where
 *   only-copy N                                while N is down: an operator says that no other copy of it will run
 *   configure N n1 n2.. [policy] [founded]     another configuration file on this machine; `founded: true` in it
 *   disk-hangs N · disk-works N                writes of the state file wait
 *   freeze N · thaw N · clock N RATE           sidecar and Postgres stand still; how fast its clock runs (before `start`)
 *   detect N MS                                `detect` in the configuration of its next start
 *   unanswered N MS                            its Postgres has not answered an observation for so long
 *   probe N connect|flush ok|hangs|fails ERROR   the result of a health probe of N
 *   gone N                                     the last process of a killed Postgres has ended
 *   cut A-B · cut A->B · heal                  silence, in both directions or one
 *   hold KIND A->B · release [KIND A->B]       KIND: recruit promote catch_up follow answer any status ack, wal (no
 *                                              connection), lag (nothing new through it); `pg N ACTION`, `report N ACTION`
 *   deliver M · drop M · repeat M              a held message; `repeat` keeps it
 *   send KIND/TERM A->B [KEY=VALUE..]          the last such request again, to another node or altered
 *   replay K                                   the K-th message that was delivered, once more
 *   finish N · fail N                          the held operation of a Postgres
 *   names N TEXT                               another program sets synchronous_standby_names; without TEXT it empties them
 *   standby N NAME LSN [waiting]               a connection of this name to N's Postgres has flushed so much; with `waiting` it
 *                                              does not stream
 *   standby N NAME gone                        the connections of this name end
 *   data-size BYTES                            the size of the data on every node: from 2 GiB on it is rewound
 *   damaged-wal N on|off                       while N is down: its Postgres does not start; an operator restores the WAL
 *   remove-damaged N                           an operator removes the damaged data that a clone has replaced
 *   other-system N                             while N is down: its data directory is that of another system
 *   vote N                                     whether N votes, and why not
 *   no-rewind N REASON                         why N cannot be rewound
 *   no-clone N REASON                          why N has no room for a clone; without REASON it has
 *   rewind-does-nothing N                      the next rewind changes nothing, and reports success
 *   clone-said N TIMELINE LSN SYSTEM           a false report about N's next clone
 *   settle · advance MS                        everything happens that needs no time; time passes
 *   write N NAME [BYTES]                       a client's commit; N may be `leader`, the newest established one
 *   afresh                                     a new world
 *   change N CALL [policy] [{n1 n2! n3=n3-b}] [wait MS]  an operator asks N to change the rules (change_text.ts)
 *   switchover|failover N CALL [to n2] [force] [deadline MS] · pause|resume N CALL   an operator orders N (order_text.ts)
 *   give-up N CALL n2 n3 [policy POLICY] [deadline MS]   an operator gives up n2 and n3
 *   poolers N app1 app2:holds app3:runs        the agents of poolers that listen to N, and their answers (poolers.ts)
 *   route                                      what these agents hear of each node
 *   look                                       the sidecars look again at each Postgres that is not adopted
 *   write-before N NAME                        a client's commit, if N has the primary that is not adopted yet
 *   adopt N CALL [dry] [unlogged] [clones] [deadline MS]   an operator adopts the Postgres of N
 *   restart-postgres N CALL [force] [pending] [deadline MS]   an operator asks N to restart its Postgres
 *   short-log N                                a witness keeps no more than the end of its log from now on
 *   keeps N                                    for which nodes a witness keeps WAL
 *   cannot-write N on|off                      the disk of a witness takes no WAL
 *   free N MB                                  so much room is left on the disks of N; below 32 it lacks room
 *   cannot-follow N A B                        N finds that the Postgres of A and B does not let it in
 *   setting N NAME FROM TO                     a setting of N needs a restart; without NAME none does
 *   earlier-version N...                       before the start: their sidecars take the names and rules of the first versions
 *   takes N A                                  the held catch-up of N gets one more record from A
 *   busy N on|off                              its Postgres takes no WAL, since it is busy with its disk (`hold lag` as well)
 *   new-password N                             other passwords are in force on N than before
 *   cohort N CALL +n4 -n3 [wait MS]            an operator asks N to add and remove members
 *   rules N CALL WORDS                         an operator asks N for other rules (change_text.ts)
 *   had-promised A TERM                        while A is down: its state file has this promise, which a stranger got
 *   admit-observers [asked]                    before the start: leaders serve spare nodes as observers, or only those that
 *                                              an order names; and wiped nodes become members again
 *   ack A->B                                   acknowledgements that `hold ack A->B` held back arrive at B now
 *   craft N [promise=T] [log=WORDS]             the disk of a machine before it starts (craft.ts)
 *   show · lease                               the state, or the leases, of each node in one line
 *   quietly COMMAND                            runs a command without its trace
 *   simulate K                                 the lines below it are a run of the simulator (simulate.ts)
 */
export class Script {
  private world: World;
  private readonly parked = new Map<string, Parameters<World["handOver"]>[0]>();

  constructor(world: World = new World()) {
    this.world = world;
  }

  run(block: string): string {
    const commands = block.split("\n").filter((line) => !line.startsWith("#"));
    if (commands[0]?.startsWith("simulate")) return simulate(commands).join("\n");
    for (const line of block.split("\n")) if (line.trim() !== "" && !line.startsWith("#")) this.command(line.trim());
    const lines = this.world.trace.splice(0);
    return [...lines, ...durableLoss(this.world), ...rogueTerms(this.world)].join("\n");
  }

  leaderNow(): string | null {
    return establishedLeaders(this.world)[0]?.id ?? null;
  }

  hasOperation(id: string): boolean {
    return this.world.machine(id).operations.length > 0;
  }

  private command(line: string): void {
    const [verb = "", ...args] = line.split(/\s+/);
    const machines = () => args.map((id) => this.world.machine(id));
    const first = () => this.world.machine(args[0] ?? "");
    switch (verb) {
      case "quietly": {
        const { length } = this.world.trace;
        this.command(args.join(" "));
        const fatal = this.world.trace.splice(length).filter((l) => l.includes("FATAL"));
        this.world.trace.push(...fatal);
        return;
      }
      case "afresh": {
        const { trace } = this.world;
        this.world = new World();
        this.world.trace.push(...trace);
        return;
      }
      case "cluster":
        for (const { id } of configuration(args).nodes)
          this.world.add(id, configuration(args), args.includes("leases"), args.includes("progress"));
        return;
      case "spare": {
        const of = args.indexOf("of");
        for (const id of args.slice(0, of))
          this.world.add(id, configuration(args.slice(of + 1)), args.includes("leases"), args.includes("progress"));
        return;
      }
      case "configure":
        first().initial = configuration(args.slice(1));
        return;
      case "start":
        for (const machine of machines()) this.world.start(machine);
        return this.world.settle();
      case "crash":
        for (const machine of machines()) this.world.crash(machine, true);
        return this.world.settle();
      case "restart":
        for (const machine of machines()) this.world.crash(machine, true);
        for (const machine of machines()) this.world.start(machine);
        return this.world.settle();
      case "dies-within-record":
        this.world.dieWithinRecord(first());
        return this.world.settle();
      case "sidecar-dies":
        if (args[1] === "with-its-fuse") first().left = null;
        this.world.crash(first(), false);
        return this.world.settle();
      case "fuse-deaf":
        first().fuseDeaf = true;
        return;
      case "leave":
        return leave(this.world, first(), Number(args[1]));
      case "kill-postgres":
        first().postgres.stop();
        first().loop?.deliver({ kind: "postgres", report: { kind: "exited", reason: "killed by the script" } });
        return this.world.settle();
      case "rulesets-gone":
        first().loop?.deliver({ kind: "postgres", report: { kind: "records_seen", records: [] } });
        return this.world.settle();
      case "drop-rulesets": {
        const { postgres } = first();
        if (postgres.primary === null) throw new Error(`${postgres.id} is no primary`);
        postgres.append(postgres.primary, { write: RULESETS_DROPPED });
        return this.world.settle();
      }
      case "vote":
        return this.world.say(voteLine(first()));
      case "keeps":
        return this.world.say(keptText(first()));
      case "settle":
        return this.world.settle();
      case "advance":
        return this.world.advance(Number(args[0]));
      case "write":
        writeAt(this.world, args[0] === "leader" ? newestLeader(this.world) : first(), args[1] ?? "", args[2]);
        return this.world.settle();
      case "change": {
        const asked = args[0] === "leader" ? newestLeader(this.world) : first();
        const now = asked.loop === null ? undefined : rulesShown(asked.loop.state);
        const request = changeFrom(args.slice(2).join(" "), now);
        asked.loop?.deliver({ kind: "change_rules", call: args[1] ?? "", request });
        return this.world.settle();
      }
      case "switchover":
      case "failover":
      case "give-up":
      case "pause":
      case "resume": {
        const asked = args[0] === "leader" ? newestLeader(this.world) : first();
        asked.loop?.deliver(orderFrom(verb, args.slice(1)));
        return this.world.settle();
      }
      case "adopt":
        first().loop?.deliver(adoptFrom(args.slice(1)));
        return this.world.settle();
      case "look":
        return lookAgain(this.world);
      case "write-before":
        return writeBefore(this.world, first(), args[1] ?? "");
      case "restart-postgres": {
        const asked = args[0] === "leader" ? newestLeader(this.world) : first();
        asked.loop?.deliver(orderFrom("restart", args.slice(1)));
        return this.world.settle();
      }
      case "cancel": {
        const asked = args[0] === "leader" ? newestLeader(this.world) : first();
        const cause = args.length > 2 ? args.slice(2).join(" ") : null;
        asked.loop?.deliver({ kind: "cancel_order", call: args[1] ?? "", request: { cause } });
        return this.world.settle();
      }
      case "cohort": {
        const asked = args[0] === "leader" ? newestLeader(this.world) : first();
        const request = { ...cohortFrom(args.slice(2)), policy: null, members: [], dryRun: false };
        asked.loop?.deliver({ kind: "change_rules", call: args[1] ?? "", request });
        return this.world.settle();
      }
      case "rules": {
        const asked = args[0] === "leader" ? newestLeader(this.world) : first();
        asked.loop?.deliver({ kind: "change_rules", call: args[1] ?? "", request: rulesFrom(args.slice(2)) });
        return this.world.settle();
      }
      case "poolers":
        poolersSay(args[0] === "leader" ? newestLeader(this.world) : first(), args.slice(1));
        return this.world.settle();
      case "route":
        for (const machine of this.world.machines.values()) this.world.say(routeLine(machine));
        return;
      case "show":
        for (const machine of this.world.machines.values()) this.world.say(nodeLine(machine));
        return;
      case "lease":
        for (const machine of this.world.machines.values()) this.world.say(leaseLine(machine));
        return;
      case "craft":
        return craft(this.world, args.join(" "));
      default:
        return this.damage(verb, args);
    }
  }

  private damage(verb: string, args: string[]): void {
    const { world } = this;
    const first = () => world.machine(args[0] ?? "");
    switch (verb) {
      case "wipe": {
        const machine = first();
        machine.postgres.wipe();
        machine.disk = null;
        machine.incarnations++;
        return;
      }
      case "move":
        return moveTo(first(), args[1] ?? "");
      case "old-machine":
        return switchOnOld(first(), args[1] === "untold");
      case "only-copy":
        return sayOnlyCopy(first());
      case "earlier-version":
        for (const id of args) world.machine(id).earlier = true;
        return;
      case "wipe-data":
        return first().postgres.wipe();
      case "names": {
        const text = args.slice(1).join(" ");
        Object.assign(first().postgres, { foreignNames: text === "none" ? "" : text });
        Object.assign(first(), { lastSeen: "" });
        return world.settle();
      }
      case "standby":
      case "clone-said":
        return this.invent(verb, args);
      case "data-size":
        for (const { postgres } of world.machines.values()) postgres.bytes = Number(args[0]);
        return;
      case "damaged-wal":
        first().postgres.walDamaged = args[1] === "on";
        return;
      case "remove-damaged":
        first().postgres.keepsDamaged = false;
        return;
      case "other-system":
        first().postgres.system = "another-system";
        return;
      case "replay-lags": {
        const { postgres, loop } = first();
        postgres.replayed = args[1] === "off" ? null : Number(args[2] ?? postgres.log.length);
        if (args[1] === "off") loop?.deliver({ kind: "postgres", report: { kind: "replay_ended" } });
        return world.settle();
      }
      case "keeps-part":
        first().postgres.keepsPart = true;
        return;
      case "rewind-does-nothing":
        first().postgres.rewindsNothing = true;
        return;
      case "no-rewind":
        first().postgres.noRewind = args.slice(1).join(" ");
        return;
      case "short-log":
        first().postgres.shortenLog();
        return;
      case "cannot-write":
        first().postgres.cannotWrite = args[1] === "on";
        return;
      case "corrupt-pages":
        first().postgres.hasCorruptPages = true;
        return;
      case "no-clone":
        first().postgres.noClone = args.length === 1 ? null : args.slice(1).join(" ");
        return;
      case "disk-hangs":
        first().diskHangs = true;
        return;
      case "disk-works": {
        const { waitingPersist } = first();
        Object.assign(first(), { diskHangs: false, waitingPersist: null });
        waitingPersist?.();
        return world.settle();
      }
      case "freeze":
        first().frozen = true;
        return;
      case "thaw":
        return world.thaw(first());
      case "detect":
        first().detectMs = Number(args[1]);
        return;
      case "clock":
        first().clockRate = Number(args[1]);
        return;
      case "setting": {
        const [, name = "", from = "", to = ""] = args;
        const settings = {
          postmasterPid: first().postgres.starts,
          pending: name === "none" ? [] : [{ name, from, to }],
          held: [],
        };
        first().loop?.deliver({ kind: "postgres", report: { kind: "settings_seen", settings } });
        return world.settle();
      }
      case "free": {
        const freeBytes = Number(args[1]) * 2 ** 20;
        const room = { freeBytes, lacking: freeBytes < 32 * 2 ** 20 };
        first().loop?.deliver({ kind: "postgres", report: { kind: "room_seen", room } });
        return world.settle();
      }
      case "cannot-follow": {
        first().loop?.deliver({ kind: "postgres", report: { kind: "reach_seen", unreached: args.slice(1) } });
        return world.settle();
      }
      case "takes":
        first().postgres.takeNext(world.machine(args[1] ?? "").postgres);
        return world.settle();
      case "busy":
        first().postgres.receiverBusy = args[1] === "on";
        return;
      case "new-password":
        first().loop?.deliver({ kind: "postgres", report: { kind: "passwords_changed" } });
        return world.settle();
      case "gone":
        first().loop?.deliver({ kind: "postgres", report: { kind: "gone" } });
        return world.settle();
      case "unanswered":
        first().loop?.deliver({ kind: "postgres", report: { kind: "unanswered", ms: Number(args[1]) } });
        return world.settle();
      case "probe":
        first().loop?.deliver({ kind: "postgres", report: probeFrom(args.slice(1)) });
        return world.settle();
      case "had-promised": {
        const disk = world.durableOf(first());
        const made = { term: BigInt(args[1] ?? 0), sidecarStart: "an older version" };
        const promise = { term: made.term, attempt: { node: "stranger", nonce: "x" } };
        first().disk = { ...disk, promise, promises: withPromise(disk.promises, made) };
        return;
      }
      case "admit-observers":
        world.admitObservers = args[0] === "asked" ? "asked" : "spares";
        return;
      case "cut":
        for (const link of links(args)) world.cuts.add(link);
        return;
      case "heal":
        world.cuts.clear();
        return world.settle();
      case "hold":
        world.holds.add(args.join(" "));
        return;
      case "release":
        if (args.length === 0) world.holds.clear();
        else world.holds.delete(args.join(" "));
        return world.settle();
      default:
        return this.handle(verb, args);
    }
  }

  private invent(verb: "standby" | "clone-said", [id = "", ...words]: string[]): void {
    const machine = this.world.machine(id);
    if (verb === "standby") {
      const [name = "", lsn = "0", waiting] = words;
      const { strangers } = machine.postgres;
      strangers.splice(0, strangers.length, ...strangers.filter((s) => s.name !== name));
      if (lsn !== "gone") strangers.push({ name, streaming: waiting === undefined, flushLsn: BigInt(lsn), pid: 7 });
      machine.lastSeen = "";
      return this.world.settle();
    }
    const [timeline = "0", lsn = "0", systemIdentifier = ""] = words;
    const position = { timeline: BigInt(timeline), lsn: BigInt(lsn) };
    machine.postgres.cloneSaid = { position, systemIdentifier };
  }

  private handle(verb: string, args: string[]): void {
    const { world } = this;
    const [id = "", link = "", ...changes] = args;
    switch (verb) {
      case "deliver":
      case "drop":
      case "repeat": {
        const message = world.messages.find((m) => m.id === id) ?? this.parked.get(id);
        if (message === undefined) throw new Error(`no message ${id} is held`);
        if (verb !== "repeat" && world.messages.includes(message))
          world.messages.splice(world.messages.indexOf(message), 1);
        this.parked.set(id, message);
        if (verb !== "drop") world.handOver(message);
        return world.settle();
      }
      case "replay": {
        const old = world.delivered[Number(id) % world.delivered.length];
        if (old !== undefined) world.handOver(old);
        return world.settle();
      }
      case "ack":
        deliverAck(world, id);
        return world.settle();
      case "send":
        world.sendAltered(id, link, Object.fromEntries(changes.map((c) => c.split("="))));
        return world.settle();
      case "finish":
        world.work(world.machine(id), true);
        return world.settle();
      case "fail":
        failOperation(world, world.machine(id));
        return world.settle();
      default:
        throw new Error(`unknown command ${verb}`);
    }
  }
}

function links(args: readonly string[]): string[] {
  return args.flatMap((arg) => {
    const [from = "", way = "", to = ""] = arg.split(/(->|-)/);
    return way === "->" ? [`${from}->${to}`] : [`${from}->${to}`, `${to}->${from}`];
  });
}

/** What a mark behind a name says of the node. */
const MARKS: Readonly<Record<string, { readonly lead?: false; readonly witness?: true }>> = {
  "!": { lead: false },
  "*": { witness: true },
};

function configuration(words: readonly string[]): InitialRuleset {
  const nodes = words
    .filter((w) => /^n\d[!*]?(\/\w+)?$/.test(w))
    .map((w) => ({ id: w.slice(0, 2), labels: zoneIn(w), ...MARKS[w[2] ?? ""] }));
  return { policy: policyFrom(words), nodes, ...(words.includes("founded") ? { founded: true } : {}) };
}
