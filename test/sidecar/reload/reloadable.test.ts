import { expect, test } from "vitest";
import type { Sidecar } from "../../../src/sidecar/local_node.js";
import type { ReadAgain } from "../../../src/sidecar/reload/read_configuration.js";
import { type Reading, type Reload, startReloadable } from "../../../src/sidecar/reload/reloadable.js";

type Configured = Parameters<typeof startReloadable>[0];

const named = (file: string) => ({ config: { file }, node: { id: "n1" } }) as unknown as Configured;
const ORDER = { force: false, cause: "by hand" };

/** Starts fake sidecars that only record their start and stop. The one for `broken.yaml` fails to start. */
async function started(readAgain: () => Promise<ReadAgain>) {
  const story: string[] = [];
  const last: { reading?: Reading; reload?: Reload } = {};
  const sidecar = await startReloadable(named("old.yaml"), {
    readAgain,
    start: async ({ config: { file } }, reading, reload): Promise<Sidecar> => {
      story.push(`start ${file}`);
      if (file === "broken.yaml") throw new Error("port 7432 is taken");
      Object.assign(last, { reading, reload });
      return { failed: new Promise(() => undefined), stop: async (how) => void story.push(`stop ${file}: ${how}`) };
    },
  });
  const reload = () => last.reload?.(ORDER, null);
  return { sidecar, story, last, reload };
}

test("starts the next sidecar after responding to the request, and a stop waits for it", async () => {
  const { sidecar, story, reload } = await started(async () => ({ kind: "taken", ...named("new.yaml") }));
  expect(await reload()).toEqual({ kind: "begun" });
  expect(story).toEqual(["start old.yaml"]);
  expect(await reload()).toMatchObject({ kind: "refused", refusal: { code: "reload_under_way" } });
  await sidecar.stop("leave");
  expect(story).toEqual(["start old.yaml", "stop old.yaml: reload", "start new.yaml", "stop new.yaml: leave"]);
});

test("restores the old configuration and reports the reason if the new one fails to start", async () => {
  const { sidecar, story, last, reload } = await started(async () => ({ kind: "taken", ...named("broken.yaml") }));
  await reload();
  await sidecar.stop("fence");
  expect(story.slice(2)).toEqual(["start broken.yaml", "start old.yaml", "stop old.yaml: fence"]);
  expect(last.reading?.failed?.reason).toBe("port 7432 is taken");
});

test("leaves the sidecar running if the file is rejected or cannot be validated", async () => {
  const refusal = { code: "configuration_refused", reason: "line 7", missing: [], nextStep: "mend it" } as const;
  let asked = 0;
  const { story, reload } = await started(async () => {
    asked += 1;
    if (asked > 1) throw new Error("no memory");
    return { kind: "refused", refusal };
  });
  expect(await reload()).toEqual({ kind: "refused", refusal });
  await expect(reload()).rejects.toThrow("no memory");
  expect(story).toEqual(["start old.yaml"]);
});

test("starts no new sidecar after a stop during validation", async () => {
  let judged: (read: ReadAgain) => void = () => undefined;
  const { sidecar, story, reload } = await started(() => new Promise((done) => (judged = done)));
  const answer = reload();
  await sidecar.stop("hand_over");
  judged({ kind: "taken", ...named("new.yaml") });
  expect(await answer).toMatchObject({ kind: "refused", refusal: { code: "reload_under_way" } });
  await new Promise((done) => setImmediate(() => setImmediate(done)));
  expect(story).toEqual(["start old.yaml", "stop old.yaml: hand_over"]);
});
