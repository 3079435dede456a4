import { build } from "esbuild";
import type { Plugin as VitePlugin } from "vitest/config";
import { ownUrls } from "../own_urls.js";

const CPU_BOUND = /\/test\/((unit\/core|traces|simulation)\/.*\.long\.test|simulation\/replay\/replay)\.ts$/;

/**
 * Loads each long test of the core, and the replay of recordings, as one bundle. Vitest's module runner reads every imported
 * name through an accessor, which makes the core several times slower. `vi.mock` has no effect in these files.
 */
export const bundledTests: VitePlugin = {
  name: "bundled-tests",
  enforce: "pre",
  // The key of the module cache covers only the test file, so a cached bundle would hide a change of the source.
  configureVitest({ defineCacheKeyGenerator }) {
    defineCacheKeyGenerator(({ id }) => (CPU_BOUND.test(id) ? false : undefined));
  },
  async load(id) {
    if (!CPU_BOUND.test(id)) return null;
    const { outputFiles } = await build({
      entryPoints: [id],
      outfile: `${id}.js`,
      write: false,
      bundle: true,
      packages: "external",
      platform: "node",
      format: "esm",
      target: "node26",
      sourcemap: "external",
      plugins: [ownUrls],
    });
    const text = (suffix: string) => outputFiles.find(({ path }) => path.endsWith(suffix))?.text ?? "";
    return { code: text(".js"), map: text(".map") };
  },
};
