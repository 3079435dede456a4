import { expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.js";

const load = (postgres: string) =>
  loadConfig({
    file: "quorate.yaml",
    text: `cluster: shop\npolicy: majority\ninsecure: true\nnodes: { n1: a, n2: b, n3: c }\npostgres: { ${postgres} }\n`,
    env: {},
    secrets: "skip",
  });

test("accepts the values of unix_socket_directories and pg_ident.conf as they are pasted", async () => {
  const loaded = await load('socket_dirs: "/run/postgresql, /tmp", ident: "# maps\\nadmins ada app\\n"');
  const postgres = { socket_dirs: ["/run/postgresql", "/tmp"], ident: ["admins ada app"] };
  expect(loaded).toMatchObject({ config: { nodes: Array(3).fill({ postgres }) } });
});

test.each([
  ["socket_dirs: [.]", "socket_dirs"],
  ['socket_dirs: ["@abstract"]', "socket_dirs"],
  ['socket_dirs: ["/a,/b"]', "socket_dirs"],
  [`socket_dirs: [/${"a".repeat(88)}]`, "socket_dirs"],
  ["ident: [quorate_superuser ada postgres]", "ident"],
  ["settings: { unix_socket_permissions: 0077 }", "settings.unix_socket_permissions"],
  ["settings: { unix_socket_directories: /tmp }", "settings.unix_socket_directories"],
])("refuses %s", async (postgres, key) => {
  expect(await load(postgres)).toMatchObject({ problems: [{ path: expect.stringContaining(`postgres.${key}`) }] });
});
