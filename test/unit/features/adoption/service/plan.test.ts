import { expect, test } from "vitest";
import { readAdoptionPlan } from "../../../../../src/features/adoption/service/plan.js";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import { passwordServer } from "../../../../support/password_server.js";

test("the hint matches the cause when PostgreSQL cannot be inspected", async () => {
  const [{ port }, [closed]] = [await passwordServer(), await freePorts(1)];
  await expect(readAdoptionPlan(`host=127.0.0.1 port=${port}`, { HOME: "/none" })).rejects.toThrow("passfile=");
  await expect(readAdoptionPlan(`host=127.0.0.1 port=${closed}`, {})).rejects.toThrow("ECONNREFUSED");
});

test("tries the hosts in order, and stops at one that rejects the password", async () => {
  const [[closed], first, second] = [await freePorts(1), await passwordServer(), await passwordServer()];
  const text = `host=127.0.0.1,127.0.0.1,127.0.0.1 port=${closed},${first.port},${second.port} password=sesame`;
  await expect(readAdoptionPlan(text, {})).rejects.toThrow(`127.0.0.1:${first.port}`);
  expect(first.logins).toMatchObject([{ password: "sesame", startup: { user: "postgres", database: "postgres" } }]);
  expect(second.logins).toEqual([]);
});
