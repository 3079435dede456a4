import { pageReport } from "../../../../src/commands/run/page_source.js";
import { statusShape } from "../../../../src/json_output/schemas.js";
import type { PageContent } from "../../../../src/sidecar/http/page_body.js";
import type { RouteOptions } from "../../../../src/sidecar/http/routes.js";

/** The page of a sidecar that has just started, and has no response from its peers. */
export function fakePage(
  change: Partial<PageContent> = {},
): Pick<RouteOptions, "pageContent" | "refreshPage" | "otherPages"> {
  return {
    pageContent: (local) => ({
      ...pageReport(statusShape.parse(local), null),
      nowMs: Date.UTC(2026, 0, 2),
      samples: [],
      ...change,
    }),
    refreshPage: async () => undefined,
    otherPages: () => [
      { id: "n2", url: "http://127.0.0.1:8009/ui" },
      { id: "n3", url: null },
    ],
  };
}
