/** Sends a list from the leader to a standby, one part per request. */
import type { HotPagesRequest, HotPagesResponse, PageList } from "../schema.js";

export type NoList = Exclude<HotPagesResponse, { kind: "part" }>;

export function partOf({ id, pages, parts }: PageList, { part, known }: HotPagesRequest): HotPagesResponse {
  return id === known
    ? { kind: "unchanged" }
    : { kind: "part", id, pages, parts: parts.length, text: parts[part] ?? "" };
}

export async function fetchList(
  call: (request: HotPagesRequest) => Promise<HotPagesResponse>,
  known: PageList | null,
): Promise<PageList | NoList> {
  const first = await call({ part: 0, known: known?.id ?? null });
  if (first.kind === "unchanged" && known !== null) return known;
  if (first.kind !== "part") return first;
  const parts = [first.text];
  while (parts.length < first.parts) {
    const next = await call({ part: parts.length, known: null });
    if (next.kind !== "part" || next.id !== first.id) return { kind: "pending" };
    parts.push(next.text);
  }
  return { id: first.id, pages: first.pages, parts };
}
