/** @module-tag gate */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { initdb } from "../../../src/postgres/server/initdb.js";
import { chooseLocale, hasLocale, localeArguments } from "../../../src/postgres/server/locale.js";
import type { Session } from "../../../src/postgres/session/session.js";
import { binaries, Instance, SUPERUSER, testUser } from "../server_harness/instance.js";

const BYTE_ORDER = ["B", "a", "b", "z", "é"];
/** The expected results for each locale. Bootstrap chooses C.UTF-8 if every host has it. */
const LOCALES = [
  { locale: "C.UTF-8", lower: "müller élan жук", same: true },
  { locale: "C", lower: "mÜller Élan ЖУК", same: false },
];

describe("a new PostgreSQL cluster", () => {
  describe.each(LOCALES)("with the locale $locale", ({ locale, lower, same }) => {
    let instance: Instance;
    let session: Session;

    beforeAll(async () => {
      instance = await Instance.empty(binaries);
      const { dataDir } = instance;
      await initdb({ binaries, user: testUser, dataDir, superuser: SUPERUSER, walSegmentSizeMb: 1, locale });
      session = await instance.session(await instance.start());
    });
    afterAll(() => instance?.destroy());

    const evaluate = async (expression: string) =>
      Object.values((await session.query<{ value: unknown }>(`select ${expression} as value`))[0] ?? {})[0];

    it(`${same ? "matches" : "does not match"} non-ASCII words case-insensitively`, async () => {
      expect(await evaluate("lower('MÜLLER ÉLAN ЖУК')")).toBe(lower);
      expect(await evaluate("'MÜLLER' ilike 'müller'")).toBe(same);
      expect(await evaluate("to_tsvector('simple', 'MÜLLER') @@ to_tsquery('simple', 'müller')")).toBe(same);
    });

    it("sorts text in byte order, and uses English for text search and log messages", async () => {
      expect(await evaluate("array(select t from unnest(array['b', 'a', 'B', 'é', 'z']) t order by t)")).toEqual(
        BYTE_ORDER,
      );
      expect(await evaluate("current_setting('default_text_search_config')")).toBe("pg_catalog.english");
      expect(await evaluate("current_setting('lc_messages')")).toBe("C");
      expect(await evaluate("current_setting('server_encoding')")).toBe("UTF8");
    });
  });

  it("queries the C library for the locales available on this host", async () => {
    for (const [locale, has] of [
      ["C.UTF-8", true],
      ["C", true],
      ["xx_YY.UTF-8", false],
    ] as const)
      expect(await hasLocale(binaries, testUser, locale), locale).toBe(has);
  });
});

describe("the locale of a new cluster", () => {
  it("defaults to C.UTF-8 if all hosts have it, and otherwise to C with a warning", () => {
    expect(chooseLocale(15, { configured: null, lacking: [] })).toEqual({ locale: "C.UTF-8", problems: [] });
    const { locale, problems } = chooseLocale(17, { configured: null, lacking: ["n2", "n3"] });
    expect(locale).toBe("C");
    expect(problems).toMatchObject([{ code: "few_letters", text: expect.stringContaining("n2, n3") }]);
    expect(chooseLocale(18, { configured: null, lacking: ["n2"] })).toEqual({ locale: "C.UTF-8", problems: [] });
  });

  it("is the configured one, and bootstrap fails if a host does not have it", () => {
    expect(chooseLocale(18, { configured: "C", lacking: ["n2"] })).toEqual({ locale: "C", problems: [] });
    expect(chooseLocale(15, { configured: "de_DE.UTF-8", lacking: [] }).locale).toBe("de_DE.UTF-8");
    expect(() => chooseLocale(18, { configured: "de_DE.UTF-8", lacking: ["n2"] })).toThrow(/de_DE\.UTF-8.*n2/);
    expect(localeArguments(18, "de_DE.UTF-8")).toEqual(["--locale=de_DE.UTF-8", "--lc-messages=C"]);
  });
});
