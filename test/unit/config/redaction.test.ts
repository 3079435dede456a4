import { expect, test } from "vitest";
import { redactConfiguration, WITHHELD } from "../../../src/config/redaction.js";

test("only values on the allowlist are shown", () => {
  const { shown, withheld } = redactConfiguration({
    cluster: "shop",
    later: { key: "of a later version" },
    nodes: [
      {
        id: "n1",
        callbacks: { on_start: "notify --token t0k" },
        postgres: {
          superuser: { user: "postgres", password: "p" },
          settings: { work_mem: "8MB", "my.key": "abc", max_connections: "$(id)" },
          hba: [
            "host all all 10.0.0.0/8 scram-sha-256",
            "host shop app 10.0.0.0 255.0.0.0 ldap ldapbindpasswd=x",
            'host "all" all samehost trust',
          ],
        },
      },
    ],
  });
  expect(shown).toEqual({
    cluster: "shop",
    later: WITHHELD,
    nodes: [
      {
        id: "n1",
        callbacks: { on_start: WITHHELD },
        postgres: {
          superuser: { user: "postgres", password: WITHHELD },
          settings: { work_mem: "8MB", "my.key": WITHHELD, max_connections: WITHHELD },
          hba: ["host all all 10.0.0.0/8 scram-sha-256", `host shop app 10.0.0.0 255.0.0.0 ldap ${WITHHELD}`, WITHHELD],
        },
      },
    ],
  });
  expect(withheld).toContain("notify --token t0k");
  expect(withheld).not.toContain("shop");
});

test("a value of an unexpected type is redacted", () => {
  expect(redactConfiguration("text").shown).toBe(WITHHELD);
  expect(redactConfiguration({ nodes: "text", cluster: null }).shown).toEqual({ nodes: WITHHELD, cluster: null });
});
