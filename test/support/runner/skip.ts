import type { TestOptions } from "vitest";

declare module "vitest" {
  interface TaskMeta {
    skipReason?: string;
  }
}

/** Options of a test or a suite. Unlike `skipIf`, they give the summary a reason. Unlike `context.skip`, they also skip the hooks. */
export function skipUnless(condition: boolean, reason: string): TestOptions {
  return condition ? {} : { skip: true, meta: { skipReason: reason } };
}

/** Combines several requirements. The first one that is not met gives the reason. */
export function firstSkip(...requirements: readonly TestOptions[]): TestOptions {
  return requirements.find(({ skip }) => skip) ?? {};
}

export const NEEDS_ROOT = skipUnless(process.geteuid?.() === 0, "needs root");
export const NEEDS_LINUX = skipUnless(process.platform === "linux", "needs Linux");
