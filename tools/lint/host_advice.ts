/**
 * Finds messages that give advice for a host with systemd although the cluster may run in Kubernetes.
 * @module-tag wording
 */
import * as ts from "typescript/ast";
import type { Source } from "./sources.js";
import { lineOf, parse } from "./syntax_tree.js";

const HOST_ADVICE =
  /\b(systemctl|journalctl|sudo|runuser|scp|ssh) |\/etc\/quorate\/|founded: true|quorate tls init|^as root:|\bon (every|each) host\b/;

/** Conditions that are true in Kubernetes. The core cannot call `inKubernetes`, and reads its configuration. */
const IN_KUBERNETES = /^(inKubernetes\(\)|[\w.]*kubernetes (!== undefined|=== true))$/;

/** Code that never runs with a configuration that has the section `kubernetes`. */
const HOSTS_ONLY: readonly RegExp[] = [
  // Commands that src/cli/arguments/host_commands.ts refuses.
  /^src\/(commands\/(reinit|tls_init)\.ts|admin_client\/node\/reinit\.ts|features\/adoption\/command\/leave)/,
  /^src\/platform\/tls\/authority\.ts/,
  // They write the configuration of a new cluster on hosts.
  /^src\/features\/(installation\/|adoption\/(config_import|command\/patroni\/node|command\/plan_adoption|service\/plan)\.ts)/,
  // They describe another HA manager or server, which they have found on a host.
  /^src\/features\/(adoption\/service\/(previous_manager|server_blockers|source\/cutover_checks)|migration\/service\/replication\/server_log)\.ts/,
  // In Kubernetes, `quorate reload` asks the sidecar to reload itself.
  /^src\/admin_client\/(node\/systemd_unit|restart\/reload)\.ts/,
  // Reference texts, which do not depend on a configuration.
  /^src\/(config\/(\w+_)?schema|cli\/output\/man_page)\.ts/,
  /^src\/(commands\/demo|local_cluster)\//,
];

export function findHostAdvice(sources: readonly Source[]): readonly string[] {
  const candidates = sources.filter(({ path }) => !HOSTS_ONLY.some((pattern) => pattern.test(path)));
  return candidates.flatMap(({ path, text }) => {
    const violations: string[] = [];
    const visit = (node: ts.Node): void => {
      const words = textOf(node);
      const advice = HOST_ADVICE.exec(words ?? "")?.[0];
      if (advice !== undefined && !isHelp(node) && !isGuarded(node)) {
        violations.push(`${path}:${lineOf(node)}: ${advice.trim()}`);
      } else node.forEachChild(visit);
    };
    visit(parse({ path, text }));
    return violations;
  });
}

/** The fixed text of a literal or concatenation, because a line break may fall between two words. */
export function textOf(node: ts.Node): string | null {
  if (ts.isStringLiteralLikeNode(node)) return node.text;
  if (ts.isTemplateExpression(node))
    return [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join("X");
  if (!ts.isBinaryExpression(node) || node.operatorToken.kind !== ts.SyntaxKind.PlusToken) return null;
  return `${textOf(node.left) ?? "X"}${textOf(node.right) ?? "X"}`;
}

/** `--help` is printed without reading a configuration. */
export function isHelp(node: ts.Node): boolean {
  return /EXAMPLES$|_HELP$/.test(ts.findAncestor(node, ts.isVariableDeclaration)?.name.getText() ?? "");
}

/** Whether the node is reached only outside Kubernetes. A constant does not count: it precedes the configuration. */
function isGuarded(node: ts.Node): boolean {
  const isCondition = (condition: ts.Expression) => IN_KUBERNETES.test(condition.getText());
  const exitsInKubernetes = (statement: ts.Statement) =>
    ts.isIfStatement(statement) &&
    isCondition(statement.expression) &&
    (ts.isReturnStatement(statement.thenStatement) || ts.isThrowStatement(statement.thenStatement));
  const guarded = ts.findAncestor(node, (child) => {
    const { parent } = child;
    if (parent === undefined) return false;
    if (ts.isConditionalExpression(parent)) return parent.whenFalse === child && isCondition(parent.condition);
    return ts.isBlock(parent) && parent.statements.some((each) => each.end <= child.pos && exitsInKubernetes(each));
  });
  return ts.findAncestor(guarded, ts.isFunctionLike) !== undefined;
}
