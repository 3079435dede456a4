import { expect, it } from "vitest";
import {
  type ArchiveEvidence,
  archiveForkProblems,
  isRemovedInRepository,
  removalAnnotations,
} from "../../../../src/postgres/backup_repository/forks.js";

const ancestors = [
  { timeline: 2n, end: 10n },
  { timeline: 4n, end: 50n },
];
const removal = {
  term: 8n,
  removed: [{ id: "a1", incarnation: "old" }],
  remaining: [],
  branchPoint: { timeline: 4n, lsn: 50n },
};

function codesOf(withWal: readonly bigint[], change: Partial<ArchiveEvidence> = {}) {
  const history = { timeline: 8n, ancestors };
  const archived = { withHistory: [], withWal };
  const evidence = {
    history,
    archived,
    archivedHistory: history,
    wasTaken: false,
    removal,
    restoreTerm: 0n,
    backups: [],
  };
  return archiveForkProblems({ ...evidence, ...change }).map(({ code }) => code);
}

it("accepts timelines from before the branch point, and those that a restore abandoned", () => {
  expect(codesOf([2n, 3n, 4n, 8n])).toEqual([]);
  expect(codesOf([5n, 8n], { removal: null })).toEqual([]);
  expect(codesOf([5n, 8n], { restoreTerm: 6n })).toEqual([]);
});

it("reports another server's use of the leader's timeline number, or of a higher one", () => {
  const archivedHistory = { timeline: 8n, ancestors: [{ timeline: 4n, end: 60n }] };
  expect(codesOf([8n], { archivedHistory })).toEqual(["archive_forked"]);
  expect(codesOf([8n], { wasTaken: true })).toEqual(["archive_forked"]);
  expect(codesOf([8n, 9n], { removal: null })).toEqual(["archive_forked"]);
});

it("reports a lower timeline of the removed side as a warning once a later backup exists", () => {
  expect(codesOf([5n, 8n], { backups: [{ start: { timeline: 5n, lsn: 70n } }] })).toEqual(["archive_forked"]);
  expect(codesOf([5n, 8n], { backups: [{ start: { timeline: 8n, lsn: 70n } }] })).toEqual(["archive_fork_kept"]);
});

it("identifies a removed node by its incarnation", () => {
  const backups = [{ annotations: removalAnnotations(removal) }];
  expect(isRemovedInRepository(backups, [{ id: "a1", incarnation: "old" }])).toBe(true);
  expect(isRemovedInRepository(backups, [{ id: "a1", incarnation: "new" }])).toBe(false);
});
