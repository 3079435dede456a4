/** The names, versions and descriptions that all package formats share. */
import { spawnSync } from "node:child_process";
import { ROOT, readJson } from "./tools.js";

/** The Node.js that local builds bundle. The release workflow bundles the newest release of this major version. */
export const NODE_VERSION = "26.10.0";

export const ARCHITECTURES = {
  amd64: { conda: "linux-64", node: "x64", rpm: "x86_64", elf: "Advanced Micro Devices X86-64" },
  arm64: { conda: "linux-aarch64", node: "arm64", rpm: "aarch64", elf: "AArch64" },
} as const;
export type Architecture = keyof typeof ARCHITECTURES;

export const { version: VERSION, license: LICENSE } = readJson<{ version: string; license: string }>(
  ROOT,
  "package.json",
);
/** dpkg and rpm sort 1.0.0~rc.1 before 1.0.0. */
export const PACKAGE_VERSION = VERSION.replaceAll("-", "~");

/** dpkg requires an address. The project has none, so this one is in a domain that is reserved for examples. */
export const MAINTAINER = "Quorate maintainers <maintainers@quorate.example>";
export const SUMMARY = "High availability for PostgreSQL with automatic failover";
export const DESCRIPTION = [
  "Quorate runs a sidecar next to each PostgreSQL server. The sidecars manage",
  "quorum-based synchronous replication and, when the primary fails, elect and",
  "promote a standby without losing acknowledged commits. They need neither",
  "etcd nor Consul. This package includes a private Node.js runtime.",
];

/** A piece of third-party software in a package. */
export interface Component {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license: string;
  readonly licenseText: string;
  /** The package URL, by which vulnerability scanners identify it. */
  readonly purl: string;
}

/** The time in the packages, in seconds: SOURCE_DATE_EPOCH, or else that of the last commit, or else now. */
export function sourceDate(): number {
  const committed = spawnSync("git", ["log", "-1", "--format=%ct"], { cwd: ROOT, encoding: "utf8" }).stdout;
  return Number(process.env.SOURCE_DATE_EPOCH) || Number(committed) || Math.floor(Date.now() / 1000);
}
