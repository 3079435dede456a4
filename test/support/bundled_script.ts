import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { ownUrls } from "./own_urls.js";

/**
 * Compiles a module with its imports, except packages, for `node --input-type=module`. A child process starts several
 * times faster with it than with a TypeScript loader.
 *
 * @param base the URL that relative imports are resolved against.
 */
export async function bundledScript(contents: string, base: string): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", base)) },
    write: false,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    target: "node26",
    plugins: [ownUrls],
  });
  return outputFiles.map(({ text }) => text).join("");
}
