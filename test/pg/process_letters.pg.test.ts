/** @module-tag gate */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { initdb } from "../../src/postgres/server/initdb.js";
import { hasLocale, localeArguments, newLocale } from "../../src/postgres/server/letters.js";
import type { Session } from "../../src/postgres/session/session.js";
import { binaries, Instance, SUPERUSER, testUser } from "./harness/instance.js";

const BYTES = ["B", "a", "b", "z", "é"];
/** What a cluster of this locale answers; the usual one is what founders take if each host has it. */
const LOCALES = [
  { locale: "C.UTF-8", lower: "müller élan жук", same: true },
  { locale: "C", lower: "mÜller Élan ЖУК", same: false },
];

describe("a new cluster of PostgreSQL", () => {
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

    const ask = async (what: string) =>
      Object.values((await session.query<{ value: unknown }>(`select ${what} as value`))[0] ?? {})[0];

    it(`${same ? "finds" : "does not find"} words without regard to case, whatever their letters`, async () => {
      expect(await ask("lower('MÜLLER ÉLAN ЖУК')")).toBe(lower);
      expect(await ask("'MÜLLER' ilike 'müller'")).toBe(same);
      expect(await ask("to_tsvector('simple', 'MÜLLER') @@ to_tsquery('simple', 'müller')")).toBe(same);
    });

    it("orders texts by their bytes, searches in English, and writes its log in English", async () => {
      expect(await ask("array(select t from unnest(array['b', 'a', 'B', 'é', 'z']) t order by t)")).toEqual(BYTES);
      expect(await ask("current_setting('default_text_search_config')")).toBe("pg_catalog.english");
      expect(await ask("current_setting('lc_messages')")).toBe("C");
      expect(await ask("current_setting('server_encoding')")).toBe("UTF8");
    });
  });

  it("asks the library of this host which locales it has", async () => {
    for (const [locale, has] of [
      ["C.UTF-8", true],
      ["C", true],
      ["xx_YY.UTF-8", false],
    ] as const)
      expect(await hasLocale(binaries, testUser, locale), locale).toBe(has);
  });
});

describe("the locale of a new cluster", () => {
  it("is the usual one if all hosts have it, else C with a word of why", () => {
    expect(newLocale(15, { configured: null, lacking: [] })).toEqual({ locale: "C.UTF-8", told: [] });
    const { locale, told } = newLocale(16, { configured: null, lacking: ["n2", "n3"] });
    expect(locale).toBe("C");
    expect(told).toMatchObject([{ code: "few_letters", text: expect.stringContaining("n2, n3") }]);
    expect(newLocale(17, { configured: null, lacking: ["n2"] })).toEqual({ locale: "C.UTF-8", told: [] });
  });

  it("is the configured one, or there is no cluster", () => {
    expect(newLocale(18, { configured: "C", lacking: ["n2"] })).toEqual({ locale: "C", told: [] });
    expect(newLocale(15, { configured: "de_DE.UTF-8", lacking: [] }).locale).toBe("de_DE.UTF-8");
    expect(() => newLocale(18, { configured: "de_DE.UTF-8", lacking: ["n2"] })).toThrow(
      /postgres\.locale.*de_DE\.UTF-8.*n2/,
    );
    expect(localeArguments(18, "de_DE.UTF-8")).toEqual(["--locale=de_DE.UTF-8", "--lc-messages=C"]);
  });
});
