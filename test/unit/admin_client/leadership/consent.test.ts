import { expect, test } from "vitest";
import type { AdminContext } from "../../../../src/admin_client/context.js";
import {
  confirmLosses,
  refuseUnfitSuccessors,
  withFitnessConsent,
} from "../../../../src/admin_client/leadership/consent.js";
import { newRefusal } from "../../../../src/admin_client/refusal.js";
import { answering } from "../../cli/cli_run.js";
import { statusOf } from "../../cli/statuses.js";

function userWho(answer: boolean | null) {
  const lines: string[] = [];
  const context = { stderr: { write: (text: string) => lines.push(text) }, prompter: answering(answer) };
  return { lines, context: context as unknown as AdminContext };
}

const UNLOGGED = statusOf({}, { n1: { unlogged_tables: 2 } });

test("a user on a terminal can decline the loss of unlogged tables", async () => {
  await expect(confirmLosses(userWho(false).context, UNLOGGED, {})).rejects.toMatchObject({ code: "not_confirmed" });
});

const slotWith = (code: string) => statusOf({}, { n1: { troubles: [{ code, text: "slot cdc", next: "" }] } });
const SLOT = slotWith("logical_slot_ends_with_leader");

test.each([
  ["a script", null, {}, SLOT, "confirmation_required"],
  ["a script before PostgreSQL 17", null, {}, slotWith("logical_slot_kept_by_leader_alone"), "confirmation_required"],
  ["a scheduled switchover", true, { isUnattended: true }, SLOT, "confirmation_required"],
  ["--allow-unfit", null, { allowUnfit: true }, SLOT, "confirmation_required"],
  ["a user who declines", false, {}, SLOT, "not_confirmed"],
] as const)("no slot is destroyed for %s", async (_, answer, options, status, code) => {
  await expect(confirmLosses(userWho(answer).context, status, options)).rejects.toMatchObject({ code });
});

test.each([
  ["a user who gives up a slot", true, {}, SLOT, 1],
  ["a script that gives up a slot", null, { yes: true }, SLOT, 1],
  ["a user who agrees", true, {}, UNLOGGED, 1],
  ["a script", null, {}, UNLOGGED, 1],
  ["--yes", false, { yes: true }, UNLOGGED, 1],
  ["a later step of the command", false, { areLossesConfirmed: true }, UNLOGGED, 0],
  ["a leader with nothing to lose", false, {}, statusOf(), 0],
] as const)("a leader change proceeds for %s", async (_, answer, options, status, warnings) => {
  const { context, lines } = userWho(answer);
  expect(await confirmLosses(context, status, options)).toMatchObject({ areLossesConfirmed: true });
  expect(lines).toHaveLength(warnings);
});

test.each([
  ["a user who agrees", true, {}, [false, true]],
  ["a user who declines", false, {}, [false]],
  ["a script", null, {}, [false]],
  ["--yes", true, { yes: true }, [false]],
  ["a scheduled switchover", true, { isUnattended: true }, [false]],
  ["--allow-unfit", null, { allowUnfit: true }, [true]],
] as const)("consent to an unfit successor: %s", async (_, answer, options, expected) => {
  const sent: boolean[] = [];
  await withFitnessConsent(userWho(answer).context, options, async (acceptsUnfit) => {
    sent.push(acceptsUnfit);
    return { refusal: acceptsUnfit ? null : newRefusal("target_unfit", "", "") };
  });
  expect(sent).toEqual(expected);
});

test("a ruleset change is refused only if it leaves the leadership to unfit nodes", () => {
  const n2 = { takeover: { state: "unfit", risks: [{ code: "library_missing", subject: "x", effect: "errors" }] } };
  const refusal = { code: "target_unfit", missing: ["n2"] };
  expect(refuseUnfitSuccessors(statusOf({}, { n2 }), ["n2"])).toMatchObject(refusal);
  expect(refuseUnfitSuccessors(statusOf({}, { n2, n3: { reachable: false } }), ["n2", "n3"])).toMatchObject(refusal);
  expect(refuseUnfitSuccessors(statusOf({}, { n2 }), ["n2", "n3"])).toBeNull();
  expect(refuseUnfitSuccessors(statusOf({}, { n2 }), ["n1", "n2"])).toBeNull();
});
