import * as ts from "typescript/ast";
import type { Source } from "./sources.js";
import { parse } from "./syntax_tree.js";

/** The calls that change each part of the state, and the index of the argument that names the fields. */
const WRITERS: readonly { readonly call: RegExp; readonly part: string; readonly argument: number }[] = [
  { call: /^(ctx|this)\.set$/, part: "volatile", argument: 0 },
  { call: /^(ctx|this)\.setPostgres$/, part: "postgres", argument: 0 },
  { call: /^ctx\.persist$/, part: "durable", argument: 0 },
  { call: /^updateLeading$/, part: "leading", argument: 1 },
];

/** The core module that a file belongs to: its directory, or the file itself at the top level. */
function moduleOf(path: string): string {
  return path.replace("src/core/", "").replace(/[/.].*$/, "");
}

/** Maps each `part.field` of the state to the core modules that write it. A spread variable counts as `part.?`. */
export function stateWrites(sources: readonly Source[]): ReadonlyMap<string, ReadonlySet<string>> {
  const writes = new Map<string, Set<string>>();
  for (const { path, text } of sources) {
    const visit = (node: ts.Node): void => {
      if (ts.isCallExpression(node)) {
        const writer = WRITERS.find(({ call }) => call.test(node.expression.getText()));
        for (const field of writer === undefined ? [] : fieldsOf(node.arguments[writer.argument])) {
          const key = `${writer?.part}.${field}`;
          writes.set(key, (writes.get(key) ?? new Set()).add(moduleOf(path)));
        }
      }
      node.forEachChild(visit);
    };
    visit(parse({ path, text }));
  }
  return writes;
}

function fieldsOf(value: ts.Expression | undefined): readonly string[] {
  if (value === undefined) return [];
  if (ts.isParenthesizedExpression(value)) return fieldsOf(value.expression);
  if (ts.isConditionalExpression(value)) return [...fieldsOf(value.whenTrue), ...fieldsOf(value.whenFalse)];
  if (!ts.isObjectLiteralExpression(value)) return [value.getText().match(/^[A-Z_]+$/)?.[0] ?? "?"];
  return value.properties.flatMap((property) =>
    ts.isSpreadAssignment(property) ? fieldsOf(property.expression) : [property.name.getText()],
  );
}
