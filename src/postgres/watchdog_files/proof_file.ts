/**
 * The file in which the failsafe process leaves its newest proof for the watchdog and the sidecar:
 * design/server.md#failsafe-process. It is in memory and has no name, so no disk can delay it.
 *
 * It holds the line `UNTIL KEY JSON` twice. A write is not atomic, so a reader accepts only two equal lines. Sidecars of
 * different versions share the file during an upgrade.
 */

import { closeSync, openSync, readlinkSync, readSync, writeSync } from "node:fs";
import type { FailsafeProof } from "../../core/messages/failsafe.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { hasCode } from "../../platform/errors.js";
import { createMemoryFile, MEMORY_DIR } from "../../platform/memory_file.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { ProcessId } from "../../platform/process/proc_table.js";

/** The file's descriptor in the watchdog and in the failsafe process. */
export const PROOF_FD = 4;
const NAME = "quorate-proof";
/** Allocated at once, so that no later write fails on a full file system. */
const FILE_BYTES = 16_384;
/** Contains `UNTIL`, which differs in every proof. */
const HEAD_BYTES = 16;

interface StoredProof {
  readonly term: string;
  readonly stamp_ms: number;
  readonly lease_ms: number;
  readonly followers: readonly NodeIdentity[];
  readonly writer: ProcessId | null;
}

export class ProofFile {
  private readonly buffer = Buffer.alloc(FILE_BYTES);
  private head = "";
  private proof: FailsafeProof | null = null;
  /** The process that wrote the proof last returned. */
  writer: ProcessId | null = null;

  constructor(readonly fd: number) {}

  static create(user: OsUser): ProofFile {
    return new ProofFile(createMemoryFile(NAME, Buffer.alloc(FILE_BYTES, "\n"), user));
  }

  /** Null if that watchdog has exited, or has no such file. */
  static ofWatchdog({ pid }: ProcessId): ProofFile | null {
    const path = `/proc/${pid}/fd/${PROOF_FD}`;
    try {
      return readlinkSync(path).startsWith(`${MEMORY_DIR}/${NAME}-`) ? new ProofFile(openSync(path, "r+")) : null;
    } catch (error) {
      if (hasCode(error, "ENOENT", "ESRCH", "EACCES", "EPERM")) return null;
      throw error;
    }
  }

  write({ key, term, stampMs, untilMs, leaseMs, followers }: FailsafeProof, writer: ProcessId | null): void {
    const stored: StoredProof = { term: `${term}`, stamp_ms: stampMs, lease_ms: leaseMs, followers, writer };
    writeSync(this.fd, `${Math.floor(untilMs)} ${key} ${JSON.stringify(stored)}\n`.repeat(2), 0);
  }

  /** Returns the same object until there is another proof. */
  newest(): FailsafeProof | null {
    if (this.read(HEAD_BYTES) === this.head) return this.proof;
    const [line = "", copy] = this.read(FILE_BYTES).split("\n", 2);
    if (line !== copy) return this.proof;
    this.head = `${line}\n`.padEnd(HEAD_BYTES, "\n").slice(0, HEAD_BYTES);
    const [, until, key, json] = /^(\d+) (\S+) (.*)$/.exec(line) ?? [];
    if (key === undefined || json === undefined) return this.proof;
    const { term, stamp_ms: stampMs, lease_ms: leaseMs, followers, writer }: StoredProof = JSON.parse(json);
    this.writer = writer;
    this.proof = { key, term: BigInt(term), stampMs, untilMs: Number(until), leaseMs, followers };
    return this.proof;
  }

  close(): void {
    closeSync(this.fd);
  }

  private read(bytes: number): string {
    return this.buffer.toString("utf8", 0, readSync(this.fd, this.buffer, 0, bytes, 0));
  }
}
