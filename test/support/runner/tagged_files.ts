import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";

const RELATIVE_IMPORT = /(?<=\b(?:from |import |import\()")\.[^"]*(?=\.js")/g;
const SINGLE_TAG = /^[a-z][\w-]*$/;

/**
 * Vitest imports every file to find the tests that `--tagsFilter` selects. The returned function is false for a file that
 * cannot have one, because neither it nor any module that it imports names the tag. An expression of tags excludes no file.
 */
export function mayMatchTags(filters: readonly string[]): (file: string) => boolean {
  const tags = filters.filter((filter) => SINGLE_TAG.test(filter));
  const modules = new Map<string, Module>();
  const moduleAt = (path: string): Module => {
    const module = modules.get(path) ?? readModule(path, tags);
    modules.set(path, module);
    return module;
  };
  return (file) =>
    tags.every((tag) => {
      const paths = new Set([file]);
      for (const path of paths) {
        const { named, imports } = moduleAt(path);
        if (named.includes(tag)) return true;
        for (const imported of imports) paths.add(imported);
      }
      return false;
    });
}

interface Module {
  readonly named: readonly string[];
  readonly imports: readonly string[];
}

function readModule(path: string, tags: readonly string[]): Module {
  // The text of an import may be part of a string.
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  return {
    named: tags.filter((tag) => new RegExp(`["'\`]${tag}["'\`]|@module-tag\\s+${tag}(?![\\w-])`).test(text)),
    imports: (text.match(RELATIVE_IMPORT) ?? []).map((specifier) => resolve(dirname(path), `${specifier}.ts`)),
  };
}
