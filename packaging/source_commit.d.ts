import type { SourceCommit } from "../src/commands/version.js";

export function sourceCommit(root: string, env: NodeJS.ProcessEnv): SourceCommit;
