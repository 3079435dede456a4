import { expect, test } from "vitest";
import { findHostAdvice } from "../../../../tools/lint/host_advice.js";

const PLANTED = `
const a = () => "run systemctl start quorate";
const b = (n) => \`on \${n}, run quorate tls \` + "init";
const c = inKubernetes() ? "helm upgrade" : "set founded: true";
const d = () => (inKubernetes() ? "sudo rm" : "rm");
const e = () => (inKubernetes() ? "kubectl cp" : \`scp \${a}\`);
function f({ kubernetes }) {
  const early = "journalctl -u quorate";
  if (kubernetes !== undefined) return "kubectl logs";
  return "journalctl -u quorate";
}
const EXAMPLES = "sudo quorate psql";
`;

test("finds exactly the host advice that a cluster in Kubernetes could receive", () => {
  expect(findHostAdvice([{ path: "src/planted.ts", text: PLANTED }])).toEqual([
    "src/planted.ts:2: systemctl",
    "src/planted.ts:3: quorate tls init",
    "src/planted.ts:4: founded: true",
    "src/planted.ts:5: sudo",
    "src/planted.ts:8: journalctl",
  ]);
});
