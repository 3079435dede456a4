/** Inspects executables and shared libraries of any architecture, without running them. */
import { run } from "./tools.js";

export interface Elf {
  readonly machine: string;
  /** The names of the shared libraries that the file loads. */
  readonly needed: readonly string[];
  /** The directories of RPATH and RUNPATH. */
  readonly searchPath: readonly string[];
  /** The highest N of the symbol versions GLIBC_2.N that the file needs. */
  readonly glibcMinor: number;
}

export function readElf(path: string): Elf {
  const text = run("readelf", ["--wide", "--file-header", "--dynamic", "--version-info", path]);
  const findAll = (pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match[1] ?? "");
  return {
    machine: findAll(/^ +Machine: +(.*)$/gm).join(),
    needed: findAll(/\(NEEDED\).*\[(.*)\]/g),
    searchPath: findAll(/\((?:RPATH|RUNPATH)\).*\[(.*)\]/g).flatMap((list) => list.split(":")),
    glibcMinor: Math.max(0, ...findAll(/Name: GLIBC_2\.(\d+)/g).map(Number)),
  };
}
