import type { OsUser } from "../../platform/os_user.js";
import type { Binaries } from "../programs/binaries.js";
import type { HbaOptions } from "./doors.js";

export interface SafeStartOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  readonly dataDir: string;
  /** Holds the hba file, Postgres' log and the socket directory. */
  readonly stateDir: string;
  readonly port: number;
  readonly listenAddresses: readonly string[];
  readonly hba: Omit<HbaOptions, "door">;
  readonly userSettings?: Readonly<Record<string, string>>;
  /** What Postgres takes of the directory's own postgresql.conf; by default the file is included as it is. */
  readonly ownLines?: readonly string[];
  /** Only for the first start after a rewind: the settings by which Postgres streams until it is consistent. */
  readonly receive?: Readonly<Record<string, string>>;
  /** Never empty. By default no follower satisfies them. */
  readonly synchronousStandbyNames?: string;
  /** The WAL that a slot may hold back for an absent follower, in kB; 4 GB by default. */
  readonly slotWalKeepKb?: number;
  readonly fast?: boolean;
  /** 60 s by default: replay after a crash can take long. */
  readonly deadlineMs?: number;
}
