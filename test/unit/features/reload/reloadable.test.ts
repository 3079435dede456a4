import { expect, test } from "vitest";
import type { RereadResult } from "../../../../src/features/reload/read_configuration.js";
import { type LoadStatus, type Reload, startReloadable } from "../../../../src/features/reload/reloadable.js";
import type { Sidecar } from "../../../../src/sidecar/node/local_node.js";

type Configured = Parameters<typeof startReloadable>[0];

const configured = (file: string) => ({ config: { file }, node: { id: "n1" } }) as unknown as Configured;
const REQUEST = { force: false, cause: "by hand" };

/** Starts fake sidecars that only record their start and stop. The one for `broken.yaml` fails to start. */
async function startFake(readAgain: () => Promise<RereadResult>) {
  const events: string[] = [];
  const last: { reading?: LoadStatus; reload?: Reload } = {};
  const sidecar = await startReloadable(configured("old.yaml"), {
    reread: readAgain,
    start: async ({ config: { file } }, reading, reload): Promise<Sidecar> => {
      events.push(`start ${file}`);
      if (file === "broken.yaml") throw new Error("port 7432 is taken");
      Object.assign(last, { reading, reload });
      return { failed: new Promise(() => undefined), stop: async (how) => void events.push(`stop ${file}: ${how}`) };
    },
  });
  const reload = () => last.reload?.(REQUEST, null);
  return { sidecar, events, last, reload };
}

test("starts the next sidecar after responding to the request, and a stop waits for it", async () => {
  const { sidecar, events, reload } = await startFake(async () => ({ kind: "taken", ...configured("new.yaml") }));
  expect(await reload()).toEqual({ kind: "begun" });
  expect(events).toEqual(["start old.yaml"]);
  expect(await reload()).toMatchObject({ kind: "refused", refusal: { code: "reload_under_way" } });
  await sidecar.stop("detach");
  expect(events).toEqual(["start old.yaml", "stop old.yaml: reload", "start new.yaml", "stop new.yaml: detach"]);
});

test("restores the old configuration and reports the reason if the new one fails to start", async () => {
  const { sidecar, events, last, reload } = await startFake(async () => ({
    kind: "taken",
    ...configured("broken.yaml"),
  }));
  await reload();
  await sidecar.stop("fence");
  expect(events.slice(2)).toEqual(["start broken.yaml", "start old.yaml", "stop old.yaml: fence"]);
  expect(last.reading?.failed?.reason).toBe("port 7432 is taken");
});

test("leaves the sidecar running if the file is rejected or cannot be validated", async () => {
  const refusal = { code: "configuration_refused", reason: "line 7", missing: [], nextStep: "fix it" } as const;
  let reads = 0;
  const { events, reload } = await startFake(async () => {
    reads += 1;
    if (reads > 1) throw new Error("no memory");
    return { kind: "refused", refusal };
  });
  expect(await reload()).toEqual({ kind: "refused", refusal });
  await expect(reload()).rejects.toThrow("no memory");
  expect(events).toEqual(["start old.yaml"]);
});

test("starts no new sidecar after a stop during validation", async () => {
  let finishValidation: (read: RereadResult) => void = () => undefined;
  const { sidecar, events, reload } = await startFake(() => new Promise((done) => (finishValidation = done)));
  const response = reload();
  await sidecar.stop("hand_over");
  finishValidation({ kind: "taken", ...configured("new.yaml") });
  expect(await response).toMatchObject({ kind: "refused", refusal: { code: "reload_under_way" } });
  await new Promise((done) => setImmediate(() => setImmediate(done)));
  expect(events).toEqual(["start old.yaml", "stop old.yaml: hand_over"]);
});
