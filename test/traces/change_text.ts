import type { ChangeResult, MembershipRequest, RulesetChangeRequest } from "../../src/core/messages/admin_requests.js";
import type { EnforcedSetting } from "../../src/core/messages/informational.js";
import { readPolicy } from "../../src/core/ruleset/read_policy.js";
import type { RegionSettings, Ruleset } from "../../src/core/ruleset/ruleset.js";
import { buildChangeRequest, type TargetMember } from "../unit/core/change_request.js";
import { refusalText } from "./admin_request_text.js";
import { parsePolicy } from "./craft.js";

/**
 * Parses a ruleset change: `[majority | at_least K | n1:n2+n3 n4:n5|n6] [{n1 n2! n3= n4/zone:a}] [wait MS]`. `!` makes
 * a node ineligible, `+` makes it eligible, `=` rejoins a wiped node, and `/` sets a label. Members that are not listed
 * are removed. Everything else is unchanged.
 */
export function parseChange(text: string, now: Ruleset | undefined): RulesetChangeRequest {
  const cohort = /\{([^}]*)\}/.exec(text)?.[1];
  const rest = text
    .replace(/\{[^}]*\}/, " ")
    .trim()
    .split(/\s+/);
  const policy = rest.some(
    (word) => ["majority", "at_least", "zones", "other_zone"].includes(word) || /^n\d:/.test(word),
  )
    ? parsePolicy(rest)
    : null;
  const wait = rest.indexOf("wait");
  const targetMembers = cohort === undefined ? null : cohort.trim().split(/\s+/).map(memberFrom);
  return {
    ...buildChangeRequest(now, { policy, targetMembers }),
    waitMs: wait < 0 ? 0 : Number(rest[wait + 1]),
    cause: "the script asks",
  };
}

/** Parses a request to add and remove members: `+n4 -n3 [wait MS]`. */
export function parseMembershipChange(words: readonly string[]): MembershipRequest {
  const named = (sign: string) => words.filter((word) => word.startsWith(sign)).map((word) => word.slice(1));
  const wait = words.indexOf("wait");
  const waitMs = wait < 0 ? 0 : Number(words[wait + 1]);
  return { join: named("+"), remove: named("-"), waitMs, cause: "the script asks" };
}

/** Parses the section `regions`: `home=east [manual]`. */
export function parseRegions(words: readonly string[]): RegionSettings | undefined {
  const home = words.find((word) => word.startsWith("home="))?.slice("home=".length);
  return home === undefined ? undefined : { home, failover: words.includes("manual") ? "manual" : "automatic" };
}

/**
 * Parses a ruleset change request: `[JSON of a policy] [+n4] [-n3] [n2/zone:b] [n2!] [n2^3] [dry] [wait MS]`, with the
 * section `regions` or a region switch, `switch=TO[,FROM]`.
 */
export function parseRulesetChange(words: readonly string[]): RulesetChangeRequest {
  const json = words.find((word) => word.startsWith("{") || word.startsWith('"'));
  const read = json === undefined ? null : readPolicy(JSON.parse(json));
  if (read?.ok === false) throw new Error(read.message);
  const members = words
    .filter((word) => /^n\d[!+/^]/.test(word))
    .map((word) => {
      const priority = /\^(\d+)$/.exec(word)?.[1];
      const { id, labels, eligible } = memberFrom(word.replace(/\^\d+$/, ""));
      return { id, labels, eligible, priority: priority === undefined ? null : Number(priority) };
    });
  const [, to, from = null] = /\bswitch=(\w+)(?:,(\w+))?/.exec(words.join(" ")) ?? [];
  const home = { regions: parseRegions(words), homeSwitch: to === undefined ? undefined : { to, from } };
  return {
    ...parseMembershipChange(words),
    ...home,
    policy: read?.policy ?? null,
    members,
    dryRun: words.includes("dry"),
  };
}

function memberFrom(word: string): TargetMember {
  const [, id = "", bang, again, label] = /^(n\d)([!+])?(=)?(?:\/([\w:]+))?$/.exec(word) ?? [];
  const [key = "", value = ""] = label?.split(":") ?? [];
  return {
    id,
    again: again !== undefined,
    priority: null,
    labels: label === undefined ? null : { [key]: value },
    eligible: bang === undefined ? null : bang === "+",
  };
}

export function changeText(result: ChangeResult): string {
  switch (result.kind) {
    case "done":
      return `done, ruleset (${result.number.term}, ${result.number.subterm})`;
    case "planned": {
      const { before, after, enforced, refusal } = result.plan;
      const lines = [
        `${rulesText(before)}: ${settingText(enforced.before)}`,
        `both: ${settingText(enforced.joint)}`,
        `${rulesText(after)}: ${settingText(enforced.after)}`,
      ];
      return [`planned${refusal === null ? "" : `, not now: ${refusalText(refusal)}`}`, ...lines].join("\n  ");
    }
    case "unknown":
      return "unknown";
    case "refused":
    case "voided":
      return `${result.kind}: ${refusalText(result.refusal)}`;
  }
}

function rulesText({ policy, members: cohort, home }: Ruleset): string {
  const members = cohort.map(({ id, labels, eligible, priority }) => {
    const labelTexts = Object.entries(labels).map(([key, value]) => `/${key}:${value}`);
    return `${id}${eligible ? "" : "!"}${labelTexts.join("")}${priority === undefined ? "" : `^${priority}`}`;
  });
  return `${JSON.stringify(policy)} {${members.join(" ")}}${home === undefined ? "" : ` home=${home}`}`;
}

function settingText(enforced: EnforcedSetting | null): string {
  return enforced === null ? "not enforceable" : `${enforced.names}${enforced.exact ? "" : ", stricter"}`;
}
