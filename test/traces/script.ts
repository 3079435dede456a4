import type { InitialRuleset } from "../../src/core/ruleset/ruleset.js";
import { withPromise } from "../../src/core/state/durable.js";
import { reportedRuleset } from "../unit/core/change_request.js";
import { parseAdminRequest, parseAdoptRequest } from "./admin_request_text.js";
import { parseChange, parseMembershipChange, parseRegions, parseRulesetChange } from "./change_text.js";
import { deliverAck, writeAt } from "./clients.js";
import { craft, parsePolicy, parseZone } from "./craft.js";
import { detachSidecar } from "./detach.js";
import { advanceWithProofs } from "./failsafe.js";
import { failOperation } from "./fault_injection.js";
import { BROKEN, checkEndOfBlock, establishedLeaders, newestLeader } from "./invariants.js";
import { leaseLine, watchdogLine } from "./lease_line.js";
import { nodeLine, problemsLine, readsLine, rejoinLine, voteLine } from "./node_line.js";
import { deliverPoolerResponses, routeLine } from "./poolers.js";
import { RULESETS_DROPPED } from "./postgres_model.js";
import { parsePaths, parseProbe, parseStarvation } from "./probe_text.js";
import { declareOnlyInstance, relocate, switchToOtherCopy } from "./relocation.js";
import { directoriesLine, requestRestore } from "./restore.js";
import { ScriptedCluster } from "./scripted_cluster.js";
import { simulate } from "./simulate.js";
import { tailCommand } from "./tail_commands.js";
import { assess, printTakeover } from "./takeover.js";
import { inspectUnmanaged, writeUnmanaged } from "./unmanaged.js";
import { retentionText } from "./witness.js";

/**
 * A script consists of blocks: commands, a line of dashes, and the expected trace. The commands are:
 *
 *   cluster n1 n2/b n3! [POLICY] [leases] [progress]
 *                                              create stopped machines with this configuration. `!` is ineligible, `*`
 *                                              a witness, `/` sets the zone. POLICY defaults to `majority` (craft.ts)
 *   spare n4 of n1 n2 n3 [majority | ..] [leases]
 *                                              create machines that are not in that configuration
 *   start N... · crash N... · restart N...     power on; power off (sidecar and PostgreSQL); both
 *   dies-within-record N                       power off N while its followers have only part of a record
 *   replay-lags N on|after K|off               pause replay now or after K records; replay to the end
 *   keeps-partial-record N                     N cannot discard a partial record
 *   keeps-followers N                          the former followers of N reconnect when it runs as a standby
 *   sidecar-dies N [with-watchdog]             crash the sidecar; the fencing watchdog leaves a restart record
 *   stop-requested N                           an operator begins to stop N
 *   kill-postgres N                            crash PostgreSQL
 *   watchdog N                                 print the deadline that the sidecar sends to its fencing watchdog
 *   failsafe N...                              before `start`: enable the replication lease
 *   prove N MS STANDBY...                      advance the clock while these standbys flush the failsafe records of N
 *   watchdog-stale N                           stop updating the fencing watchdog's restart record
 *   detach N MS                                planned sidecar restart, announced to take at most MS
 *   rulesets-gone N                            the leader finds its ruleset records missing
 *   drop-rulesets N                            drop the ruleset table externally, which writes a WAL record
 *   refuse-records on|off                      no server can write a ruleset record, as without transaction IDs
 *   problems N                                 print the codes of the problems that N reports
 *   wipe N · wipe-data N                       lose the state file and the data; lose only the data
 *   relocate N LOCATION                        while N is down: copy its `data_dir` to another location
 *   old-machine N [no-location]                while N is down: switch to the other copy; with `no-location`, on a file
 *                                              system that reports no location
 *   only-copy N                                while N is down: declare that no other instance will run
 *   configure N n1 n2.. [policy] [founded]     replace the configuration file, optionally with `founded: true`
 *   disk-hangs N · disk-works N                block or unblock state file writes
 *   freeze N · thaw N                          suspend or resume the sidecar and PostgreSQL
 *   clock N RATE                               set the clock rate (before `start`)
 *   detect N MS                                set `detect` for the next start
 *   unanswered N MS                            PostgreSQL has not responded to a poll for MS
 *   stalled N                                  the current operation has stopped advancing
 *   poll-blocked N                             a poll has failed because a catalog is locked
 *   probe N connect|flush ok|hangs|late|behind-checkpoint|fails ERROR|needs-restart
 *                                              report the result of a health probe
 *   paths N [-FAILED|!LOGIN_FAILED|~PARTLY_FAILED|+PASSED]...
 *                                              report the probes along a client's path
 *   starved N connect|flush|poll|replication   report that the processes of this work wait for CPU time
 *   host-probed N LEADER accepted|refused      report a connection attempt of N to the PostgreSQL port of LEADER
 *   successor N                                a proxy reports to N that it routes writes to another node
 *   gone N                                     the last process of a killed PostgreSQL server has exited
 *   cut A-B · cut A->B · heal                  partition in both directions or in one; remove all partitions
 *   hold KIND A->B · release [KIND A->B]       KIND: recruit promote catch_up follow answer any status ack, wal (no
 *                                              connection), lag (no new WAL); or `pg N ACTION`, `report N ACTION`
 *   hold poll N                                N receives no observations of its PostgreSQL server
 *   deliver M · drop M · repeat M              act on a held message; `repeat` delivers it and keeps it
 *   send KIND/TERM A->B [KEY=VALUE..]          resend the last such request, to another node or modified
 *   replay K                                   deliver the K-th delivered message again
 *   finish N · fail N                          complete or fail the held PostgreSQL operation
 *   names N TEXT|none                          set synchronous_standby_names externally; `none` empties it
 *   standby N NAME LSN [waiting]               add a connection to N that has flushed LSN; `waiting`: not streaming
 *   standby N NAME gone                        close the connections of this name
 *   half-open N A                              the connection of A breaks, and its walsender on N keeps running
 *   revert N K                                 while N is down: revert it to a snapshot without its last K records
 *   tail N WORD [ARGUMENT]                     set up the truncation of the WAL of N (tail_commands.ts)
 *   data-size BYTES                            set the data size of every node; 2 GiB or more is rewound
 *   damaged-wal N on|off                       while N is down: damage its WAL so that it cannot start; restore it
 *   damaged-wal N restored                     while N is down: report its data as a backup restored in place
 *   remove-damaged N                           remove the damaged data that a clone has replaced
 *   archive N on|advancing|off                 N has a WAL archive; it also provides WAL (needs `data-size`)
 *   other-system N                             while N is down: give its data another system identifier
 *   vote N                                     print whether N is a voter, and if not, why
 *   may-rejoin N                               print whether N would accept a new incarnation from `quorate readmit`
 *   reads N                                    print whether N reports durable reads
 *   corrupt-pages N                            clones of N fail because its data has corrupt pages
 *   no-rewind N REASON                         N cannot be rewound
 *   no-clone N REASON                          N has no disk space for a clone; reset without REASON
 *   rewind-does-nothing N                      the next rewind changes nothing and reports success
 *   clone-reports N TIMELINE LSN SYSTEM        falsify the report about the next clone of N
 *   settle · advance MS                        process everything that needs no time; advance the clock
 *   write N NAME [BYTES]                       commit a write; N may be `leader`, the newest established one
 *   reset                                      reset the simulation
 *   change N CALL [policy] [{n1 n2! n3=n3-b}] [wait MS]
 *                                              request a ruleset change (change_text.ts)
 *   switchover|failover N CALL [to n2] [force] [allow-unfit] [deadline MS]
 *                                              request a switchover or failover (admin_request_text.ts)
 *   failover N CALL confirm-region REGION      confirm a restarted region
 *   cancel N CALL [CAUSE]                      cancel the requests in progress on N, or only that with CAUSE
 *   pause|resume N CALL                        pause or resume elections
 *   give-up N CALL n2 n3 [stranded WITNESS] [policy POLICY] [deadline MS]
 *                                              force-remove n2 and n3
 *   poolers N app1 app2:holds app3:runs        set the pooler agents of N and their responses (poolers.ts)
 *   route                                      print the route that each node publishes to the agents
 *   inspect                                    inspect each unmanaged server again
 *   write-before N NAME                        commit a write if N has the unmanaged primary
 *   adopt N CALL [dry] [unlogged] [clones] [deadline MS]
 *                                              adopt the PostgreSQL server of N
 *   restore N CALL to WRITE|undo TERM|backup TIMELINE [OPTIONS]
 *                                              replace the cluster's state with a directory of N (restore.ts)
 *   directories                                print the restored copies and previous data of each node
 *   delayed N                                  before `start`: N is a delayed observer
 *   restart-postgres N CALL [force] [pending] [deadline MS]
 *                                              request a PostgreSQL restart
 *   truncate-wal N                             a witness removes the WAL before its current position
 *   retention N                                print the WAL retention of a witness
 *   cannot-write N on|off                      a witness cannot write WAL to its disk
 *   free N MB [tablespace]                     set the free disk space; less than 32 MB is insufficient
 *   assess N... [CODE...|unchecked]            report these takeover risks, all with the same subject, for each node
 *   assess N... [unindexed|guarded|unguarded]  the collation orders no index; the commit guard is or is not loaded
 *   assess N slots@TERM                        N alone had logical slots as leader of TERM
 *   takeover                                   print the assessment that each node publishes
 *   cannot-follow N A B                        N reports that the servers of A and B reject its connections
 *   setting N NAME FROM TO · setting N none    a setting of N requires a restart; no setting does
 *   receive-record N A                         the held catch-up of N receives one more record from A
 *   busy N on|off                              disk I/O keeps N from receiving WAL (use with `hold lag`)
 *   new-password N                             the passwords on N have changed
 *   members N CALL +n4 -n3 [wait MS]           request to add and remove members
 *   ruleset N CALL WORDS                       request a ruleset change (change_text.ts)
 *   cluster ... home=east [manual]             set the section `regions`; `n1@east` sets the region of a node
 *   had-promised A TERM                        while A is down: store a promise to an unknown node in its state file
 *   admit-observers [asked]                    before `start`: serve spare nodes (or only requested ones) as observers,
 *                                              and let wiped nodes rejoin
 *   ack A->B                                   deliver the acks that `hold ack A->B` delayed
 *   craft N [promise=T] [log=WORDS]            set up the disk of a machine before it starts (craft.ts)
 *   show · lease                               print the state, or the leases, of each node in one line
 *   quietly COMMAND                            run a command without its trace, except for violations
 *   simulate K                                 run the following lines as a simulator scenario (simulate.ts)
 */
export class Script {
  private world: ScriptedCluster;
  private readonly parked = new Map<string, Parameters<ScriptedCluster["deliver"]>[0]>();

  constructor(world: ScriptedCluster = new ScriptedCluster()) {
    this.world = world;
  }

  run(block: string): string {
    const commands = block.split("\n").filter((line) => !line.startsWith("#"));
    if (commands[0]?.startsWith("simulate")) return simulate(commands).join("\n");
    for (const line of block.split("\n")) if (line.trim() !== "" && !line.startsWith("#")) this.command(line.trim());
    this.world.reportViolations(checkEndOfBlock(this.world));
    return this.world.trace.splice(0).join("\n");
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
        const violations = this.world.trace.splice(length).filter((l) => BROKEN.test(l));
        this.world.trace.push(...violations);
        return;
      }
      case "reset": {
        const { trace } = this.world;
        this.world = new ScriptedCluster();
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
        if (args[1] === "with-watchdog") first().left = null;
        this.world.crash(first(), false);
        return this.world.settle();
      case "watchdog":
        return this.world.print(watchdogLine(first()));
      case "failsafe":
        for (const id of args) this.world.machine(id).failsafe = true;
        return;
      case "prove":
        return advanceWithProofs(this.world, first(), Number(args[1]), args.slice(2));
      case "watchdog-stale":
        first().watchdogStale = true;
        return;
      case "detach":
        return detachSidecar(this.world, first(), Number(args[1]));
      case "kill-postgres":
        first().postgres.stop();
        first().loop?.deliver({ kind: "postgres", report: { kind: "exited", reason: "killed by the script" } });
        return this.world.settle();
      case "stop-requested":
        first().loop?.deliver({ kind: "stop_requested" });
        return this.world.settle();
      case "rulesets-gone":
        first().loop?.deliver({ kind: "postgres", report: { kind: "records_observed", records: [] } });
        return this.world.settle();
      case "drop-rulesets": {
        const { postgres } = first();
        if (postgres.primary === null) throw new Error(`${postgres.id} is not a primary`);
        postgres.append(postgres.primary, { write: RULESETS_DROPPED });
        return this.world.settle();
      }
      case "vote":
        return this.world.print(voteLine(first()));
      case "may-rejoin":
        return this.world.print(rejoinLine(first()));
      case "reads":
        return this.world.print(readsLine(first()));
      case "retention":
        return this.world.print(retentionText(first()));
      case "settle":
        return this.world.settle();
      case "advance":
        return this.world.advance(Number(args[0]));
      case "write":
        writeAt(this.world, args[0] === "leader" ? newestLeader(this.world) : first(), args[1] ?? "", args[2]);
        return this.world.settle();
      case "change": {
        const target = args[0] === "leader" ? newestLeader(this.world) : first();
        const now = target.loop === null ? undefined : reportedRuleset(target.loop.state);
        const request = parseChange(args.slice(2).join(" "), now);
        target.loop?.deliver({ kind: "change_ruleset", call: args[1] ?? "", request });
        return this.world.settle();
      }
      case "switchover":
      case "failover":
      case "give-up":
      case "pause":
      case "resume": {
        const target = args[0] === "leader" ? newestLeader(this.world) : first();
        target.loop?.deliver(parseAdminRequest(verb, args.slice(1)));
        return this.world.settle();
      }
      case "adopt":
        first().loop?.deliver(parseAdoptRequest(args.slice(1)));
        return this.world.settle();
      case "restore":
        first().loop?.deliver(requestRestore(first(), args.slice(1)));
        return this.world.settle();
      case "directories":
        for (const machine of this.world.machines.values()) this.world.print(directoriesLine(machine));
        return;
      case "inspect":
        return inspectUnmanaged(this.world);
      case "write-before":
        return writeUnmanaged(this.world, first(), args[1] ?? "");
      case "restart-postgres": {
        const target = args[0] === "leader" ? newestLeader(this.world) : first();
        target.loop?.deliver(parseAdminRequest("restart", args.slice(1)));
        return this.world.settle();
      }
      case "cancel": {
        const target = args[0] === "leader" ? newestLeader(this.world) : first();
        const cause = args.length > 2 ? args.slice(2).join(" ") : null;
        target.loop?.deliver({ kind: "cancel_request", call: args[1] ?? "", request: { cause } });
        return this.world.settle();
      }
      case "members": {
        const target = args[0] === "leader" ? newestLeader(this.world) : first();
        const request = { ...parseMembershipChange(args.slice(2)), policy: null, members: [], dryRun: false };
        target.loop?.deliver({ kind: "change_ruleset", call: args[1] ?? "", request });
        return this.world.settle();
      }
      case "ruleset": {
        const target = args[0] === "leader" ? newestLeader(this.world) : first();
        target.loop?.deliver({
          kind: "change_ruleset",
          call: args[1] ?? "",
          request: parseRulesetChange(args.slice(2)),
        });
        return this.world.settle();
      }
      case "poolers":
        deliverPoolerResponses(args[0] === "leader" ? newestLeader(this.world) : first(), args.slice(1));
        return this.world.settle();
      case "route":
        for (const machine of this.world.machines.values()) this.world.print(routeLine(machine));
        return;
      case "show":
        for (const machine of this.world.machines.values()) this.world.print(nodeLine(machine));
        return;
      case "lease":
        for (const machine of this.world.machines.values()) this.world.print(leaseLine(machine));
        return;
      case "craft":
        return craft(this.world, args.join(" "));
      default:
        return this.faultCommand(verb, args);
    }
  }

  private faultCommand(verb: string, args: string[]): void {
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
      case "half-open":
        first().postgres.orphanSender(args[1] ?? "");
        return world.settle();
      case "revert":
        first().postgres.log = first().postgres.log.slice(0, -Number(args[1]));
        return;
      case "tail":
        return tailCommand(world, first(), args.slice(1));
      case "relocate":
        return relocate(first(), args[1] ?? "");
      case "old-machine":
        return switchToOtherCopy(first(), args[1] === "no-location");
      case "refuse-records":
        for (const { postgres } of world.machines.values()) postgres.refusesRecords = args[0] === "on";
        return;
      case "problems":
        return world.print(problemsLine(first()));
      case "only-copy":
        return declareOnlyInstance(first());
      case "delayed":
        first().postgres.isDelayed = true;
        return;
      case "wipe-data":
        return first().postgres.wipe();
      case "names": {
        const text = args.slice(1).join(" ");
        Object.assign(first().postgres, { foreignNames: text === "none" ? "" : text });
        first().lastObservation = "";
        return world.settle();
      }
      case "standby":
      case "clone-reports":
        return this.injectReport(verb, args);
      case "data-size":
        for (const { postgres } of world.machines.values()) postgres.bytes = Number(args[0]);
        return;
      case "damaged-wal":
        first().postgres.walDamaged = args[1] !== "off";
        first().postgres.restoredInPlace = args[1] === "restored";
        return;
      case "archive":
        first().postgres.archive = args[1] ?? "off";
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
      case "keeps-followers":
        first().postgres.keepsFollowers = true;
        return;
      case "keeps-partial-record":
        first().postgres.keepsPartialEntry = true;
        return;
      case "rewind-does-nothing":
        first().postgres.rewindsNothing = true;
        return;
      case "no-rewind":
        first().postgres.noRewind = args.slice(1).join(" ");
        return;
      case "truncate-wal":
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
        first().loop?.deliver({ kind: "postgres", report: { kind: "settings_observed", settings } });
        return world.settle();
      }
      case "free": {
        const freeBytes = Number(args[1]) * 2 ** 20;
        const diskSpace = { freeBytes, lacking: freeBytes < 32 * 2 ** 20 };
        const extent = args[2] === "tablespace" ? ({ isOnlyTablespace: true } as const) : {};
        first().loop?.deliver({ kind: "postgres", report: { kind: "disk_space_observed", diskSpace, ...extent } });
        return world.settle();
      }
      case "assess":
        return assess(world, args);
      case "takeover":
        return printTakeover(world);
      case "cannot-follow": {
        first().loop?.deliver({
          kind: "postgres",
          report: { kind: "reachability_observed", unreached: args.slice(1) },
        });
        return world.settle();
      }
      case "receive-record":
        first().postgres.takeNext(world.machine(args[1] ?? "").postgres);
        return world.settle();
      case "busy":
        first().postgres.receiverBusy = args[1] === "on";
        return;
      case "new-password":
        first().loop?.deliver({ kind: "postgres", report: { kind: "passwords_changed" } });
        return world.settle();
      case "host-probed":
        first().loop?.deliver({ kind: "leader_host_probed", leader: args[1] ?? "", accepted: args[2] === "accepted" });
        return world.settle();
      case "successor":
        first().loop?.deliver({ kind: "successor_reported", by: "a proxy" });
        return world.settle();
      case "gone":
        first().loop?.deliver({ kind: "postgres", report: { kind: "gone" } });
        return world.settle();
      case "poll-blocked":
        first().loop?.deliver({ kind: "postgres", report: { kind: "poll_blocked" } });
        return world.settle();
      case "unanswered":
        first().loop?.deliver({ kind: "postgres", report: { kind: "unanswered", ms: Number(args[1]) } });
        return world.settle();
      case "stalled": {
        const op = first().loop?.state.volatile.postgres.op?.id;
        if (op !== undefined)
          first().loop?.deliver({ kind: "postgres", report: { kind: "work_observed", op, stalled: true } });
        return world.settle();
      }
      case "probe":
        first().loop?.deliver({ kind: "postgres", report: parseProbe(args.slice(1)) });
        return world.settle();
      case "starved":
        first().loop?.deliver({ kind: "postgres", report: parseStarvation(args.slice(1)) });
        return world.settle();
      case "paths":
        first().loop?.deliver({ kind: "postgres", report: parsePaths(args.slice(1)) });
        return world.settle();
      case "had-promised": {
        const disk = world.durableOf(first());
        const made = { term: BigInt(args[1] ?? 0), sidecarStart: "an older version" };
        const promise = { term: made.term, attempt: { node: "unknown", nonce: "x" } };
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
        return this.messageCommand(verb, args);
    }
  }

  private injectReport(verb: "standby" | "clone-reports", [id = "", ...words]: string[]): void {
    const machine = this.world.machine(id);
    if (verb === "standby") {
      const [name = "", lsn = "0", waiting] = words;
      const { extraSenders } = machine.postgres;
      extraSenders.splice(0, extraSenders.length, ...extraSenders.filter((s) => s.name !== name));
      if (lsn !== "gone") extraSenders.push({ name, streaming: waiting === undefined, flushLsn: BigInt(lsn), pid: 7 });
      machine.lastObservation = "";
      return this.world.settle();
    }
    const [timeline = "0", lsn = "0", systemIdentifier = ""] = words;
    const position = { timeline: BigInt(timeline), lsn: BigInt(lsn) };
    machine.postgres.falseCloneReport = { position, systemIdentifier };
  }

  private messageCommand(verb: string, args: string[]): void {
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
        if (verb !== "drop") world.deliver(message);
        return world.settle();
      }
      case "replay": {
        const old = world.delivered[Number(id) % world.delivered.length];
        if (old !== undefined) world.deliver(old);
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

/** The node attributes that a suffix of its name sets. */
const NODE_SUFFIXES: Readonly<Record<string, { readonly lead?: false; readonly witness?: true }>> = {
  "!": { lead: false },
  "*": { witness: true },
};

function configuration(words: readonly string[]): InitialRuleset {
  const nodes = words
    .filter((w) => /^n\d[!*]?([/@]\w+)?$/.test(w))
    .map((w) => ({ id: w.slice(0, 2), labels: parseZone(w), ...NODE_SUFFIXES[w[2] ?? ""] }));
  return {
    policy: parsePolicy(words),
    nodes,
    regions: parseRegions(words),
    ...(words.includes("founded") ? { founded: true } : {}),
  };
}
