import { expect, test } from "vitest";
import { shownConfiguration } from "../../src/config/shown.js";

test("a value is shown only if a list names it", () => {
  const { shown, withheld } = shownConfiguration({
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
    later: "(not shown)",
    nodes: [
      {
        id: "n1",
        callbacks: { on_start: "(not shown)" },
        postgres: {
          superuser: { user: "postgres", password: "(not shown)" },
          settings: { work_mem: "8MB", "my.key": "(not shown)", max_connections: "(not shown)" },
          hba: [
            "host all all 10.0.0.0/8 scram-sha-256",
            "host shop app 10.0.0.0 255.0.0.0 ldap (not shown)",
            "(not shown)",
          ],
        },
      },
    ],
  });
  expect(withheld).toContain("notify --token t0k");
  expect(withheld).not.toContain("shop");
});

test("what is no configuration is withheld", () => {
  expect(shownConfiguration("text").shown).toBe("(not shown)");
  expect(shownConfiguration({ nodes: "text", cluster: null }).shown).toEqual({ nodes: "(not shown)", cluster: null });
});
