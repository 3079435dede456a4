/** The list of the primary's hot pages, and its transfer: design/prewarming.md */
import * as z from "zod";
import type { JsonRpc } from "../../grpc/calls.js";

/** A sidecar handles one part at a time and never parses it, so a list of any size leaves its event loop responsive. */
export const PART_LENGTH_MAX = 256 * 1024;
export const PARTS_MAX = 512;

export interface PageList {
  readonly id: string;
  readonly pages: number;
  /** Lines in the format of reader/page_list.ts, the most used files first. */
  readonly parts: readonly string[];
}

const request = z.object({ part: z.number().int().min(0), known: z.string().nullable() });

const response = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("part"),
    id: z.string().max(64),
    pages: z.number().int().min(0),
    parts: z.number().int().min(1).max(PARTS_MAX),
    text: z.string().max(PART_LENGTH_MAX),
  }),
  z.object({ kind: z.enum(["unchanged", "pending", "not_needed"]) }),
  z.object({ kind: z.literal("unavailable"), reason: z.string().max(1000) }),
]);

export type HotPagesRequest = z.infer<typeof request>;
export type HotPagesResponse = z.infer<typeof response>;

export const HOT_PAGES_RPC: JsonRpc<HotPagesRequest, HotPagesResponse> = {
  method: "hotPages",
  request,
  response,
  command: "prewarming",
};
