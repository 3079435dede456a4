/** Checks PromQL expressions against what a sidecar exports, using the grammar of Prometheus. */
import { parser } from "@prometheus-io/lezer-promql";
import { sampleExposition } from "../../../../tools/reference/metrics.js";

type SyntaxNode = ReturnType<typeof parser.parse>["topNode"];

/** Prometheus adds these to every series, and generates `up` for each target. */
const TARGET_LABELS = ["job", "instance"];
const series = new Map<string, readonly string[]>([["up", TARGET_LABELS]]);
for (const [, name = "", labels = ""] of (await sampleExposition()).matchAll(/^(\w+)\{(.*)\} \S+$/gm))
  series.set(name, [...TARGET_LABELS, ...[...labels.matchAll(/(\w+)="/g)].map(([, label = ""]) => label)]);

/** Returns the syntax errors, the unknown metrics, and the labels that are missing where the expression uses them. */
export function errorsIn(expr: string): readonly string[] {
  return analyze(expr).errors;
}

/** Returns the labels of the series that the expression produces. */
export function resultLabels(expr: string): readonly string[] {
  return analyze(expr).labels;
}

function analyze(expr: string): { readonly labels: readonly string[]; readonly errors: readonly string[] } {
  const errors: string[] = [];
  const text = (node: SyntaxNode | null) => (node === null ? "" : expr.slice(node.from, node.to));
  const grouping = (node: SyntaxNode | null) => node?.getChild("GroupingLabels")?.getChildren("LabelName").map(text);
  const requireLabels = (used: readonly string[], available: readonly string[]) =>
    errors.push(...used.filter((label) => !available.includes(label)).map((label) => `unknown label ${label}`));

  /** Returns null for a scalar. */
  function labelsOf(node: SyntaxNode): readonly string[] | null {
    if (node.name === "VectorSelector") {
      const name = text(node.getChild("Identifier"));
      const labels = series.get(name);
      const matchers = node.getChild("LabelMatchers")?.getChildren("UnquotedLabelMatcher") ?? [];
      const matched = matchers.map((matcher) => text(matcher.getChild("LabelName")));
      if (labels === undefined) errors.push(`unknown metric ${name}`);
      else requireLabels(matched, labels);
      return labels ?? [];
    }
    const operands: (readonly string[])[] = [];
    for (let child = node.firstChild; child !== null; child = child.nextSibling) {
      const labels = labelsOf(child);
      if (labels !== null) operands.push(labels);
    }
    const kept =
      node.name === "AggregateExpr"
        ? (grouping(node.getChild("AggregateModifier")) ?? [])
        : grouping(node.getChild("MatchingModifierClause"));
    for (const labels of operands) requireLabels(kept ?? [], labels);
    // `and` filters its left operand, whereas `by` and arithmetic with `on` drop all other labels.
    return (node.getChild("And") === null ? kept : undefined) ?? operands[0] ?? null;
  }

  const tree = parser.parse(expr);
  tree.iterate({ enter: ({ type, from }) => void (type.isError && errors.push(`syntax error at ${from}`)) });
  const labels = labelsOf(tree.topNode);
  return { labels: labels ?? [], errors: labels === null ? [...errors, "no metric"] : errors };
}
