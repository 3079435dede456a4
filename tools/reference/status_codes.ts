/** The codes of `quorate status` in docs/reference/codes.md. */
import { type Definition, STATUS_CODES } from "../../src/core/messages/status_codes.js";
import { code, paragraph, table } from "./markdown.js";
import { withRegion } from "./region.js";

type Section = Readonly<Record<string, Definition>>;

const sorted = (section: Section) => Object.entries(section).sort(([a], [b]) => (a < b ? -1 : 1));

function meanings(header: string, section: Section): string {
  return table(
    [header, "Meaning"],
    sorted(section).map(([name, { meaning }]) => [code(name), meaning]),
  );
}

function severities(section: Section): string {
  return table(
    ["Code", "Severity", "Meaning"],
    sorted(section).map(([name, { severity, meaning }]) => [code(name), severity, meaning]),
  );
}

function statusSections(): readonly string[] {
  const { blocked, cluster, node, problem, takeover } = STATUS_CODES;
  return [
    "## Blocked writes",
    meanings("`blocked.code`", blocked),
    "## Degraded cluster",
    "The first line of the status gives the worst reason. The metric `quorate_degraded` reports each.",
    meanings("Label `reason`", cluster),
    "## Nodes that do not participate",
    "`nodes[].why_not` is a text without a code. On a member, each of its causes makes the cluster degraded:",
    Object.values(node)
      .map(({ meaning }) => `- ${meaning}.`)
      .join("\n"),
    "## Problems of a node",
    paragraph(`\`nodes[].troubles\` lists these and the [takeover findings](#takeover-findings), each with a hint. On a
      member, the severity *degraded* makes the cluster degraded, and so does an unknown code from another version. A
      *warning* leaves it healthy.`),
    severities(problem),
    "## Takeover findings",
    paragraph(`\`nodes[].takeover.risks\` lists the findings of the [checks](../operations/takeover-checks.md).
      \`nodes[].takeover.state\` summarizes them as \`ready\`, \`behind\` (ready after a delay), \`unfit\` or \`unchecked\`.`),
    table(
      ["Code", "Severity", "Finding", "Effect of a promotion"],
      Object.entries(takeover).map(([name, each]) => [code(name), each.severity, each.meaning, code(each.effect)]),
    ),
    paragraph(`\`corrupt_pages\` makes the cluster degraded even if all nodes have it. \`older_minor_version\` does not
      appear in \`nodes[].troubles\`.`),
  ];
}

function poolerSection(): readonly string[] {
  return [
    "## Pooler problems",
    paragraph(`The [PgBouncer agent](../connecting/pgbouncer.md) reports these codes to \`quorate status\`
      (\`poolers[].problems\`). A warning leaves the cluster healthy, and no code causes a failover. An agent that cannot
      reach the leader's sidecar is missing from the status. \`quorate pooler --check\` exits with 78 if PgBouncer is
      misconfigured.`),
    severities(STATUS_CODES.pooler),
  ];
}

/** The expected contents, by path in the repository. */
export function statusCodeFiles(): Record<string, string> {
  const sections = [...statusSections(), ...poolerSection()];
  return Object.fromEntries([withRegion("docs/reference/codes.md", `\n${sections.join("\n\n")}\n\n`)]);
}
