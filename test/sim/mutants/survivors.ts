/** Mutants that no test notices, with the reason: another guard does the same. And why the guard is kept. */
export const SURVIVORS: Readonly<Record<string, string>> = {
  "candidate-that-cannot-enforce":
    "redundant. A recruitment that carries a candidate satisfies each ruleset, and then all followers together do: so there is a setting. Kept, because a candidate without one would be promoted in vain.",
  "lost-data-promoted":
    "redundant. A node without data reports the position *empty*, and the comparison of positions refuses every Promote but that of a founding, which needs the votes of all nodes. Kept, because its refusal names the right reason.",
  "clone-of-another-term-swapped":
    "redundant. A promise or a Follow of a higher term cancels the clone in the same step (`clone-outlives-a-promise`, `clone-outlives-its-term`). Kept, because the keeper decides by the present state alone, and not by earlier events.",
  "names-of-the-newest-at-the-revocation":
    "redundant. A promotion sets its own names first; those of the revocation only save time. Kept, because wrong names there would cost a second reload.",
  "granted-after-a-newer-promise":
    "redundant. A newer promise ends `following` in the same step, and a follower grants a lease only to the leader that it follows. Kept, because leases rest on this rule (H13).",
  "granted-to-whom-it-does-not-follow":
    "redundant. A follower follows under the term that it promised, and a term has one leader (I3). So only that leader can ask. Kept, because a grant must not rest on the claim of the node that asks.",
  "grant-for-what-was-not-asked":
    "redundant. A leader leads its term in one run of its sidecar, and a follower returns a stamp that it got in that term. So no stamp is later than the last question. Kept, because an invented stamp could make a lease last for ever.",
  "adopts-by-the-word-of-another-term":
    "redundant. A leader that was established has written a ruleset of its own term. So a record of another term names a ruleset that is not the newest one (`adopts-in-the-middle-of-a-change`). Kept, because I8 rests on this rule.",
  "given-up-and-marked":
    "hardly ever reached. A change that is given up becomes void in the same step, unless an operation is under way. Then its record must have been written, and the nodes that it needs must be back when the operation ends. Kept, because nodes with the mark elect under the new rules alone, and the leader has no lease against that. The core checks this, and would stop.",
  "caught-up-while-it-follows":
    "redundant. `dropCatchUp` ends the catch-up in the same step (`catch-up-outlives-the-promise` breaks that). Kept, because its refusal names the right reason.",
  "voided-in-the-step-that-writes-the-void":
    "redundant but for one order of events. Before it writes a void, the leader sets the old names again, unless they are the same as the joint ones. Only then could a follower report the void before the leader hears that it is written. Kept, because the core would stop: it checks that a void lasts from one step to the next.",
};
