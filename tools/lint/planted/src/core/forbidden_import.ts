import { readFileSync } from "node:fs";
import { wanted } from "../platform/wanted.js";

/** Planted for tools/lint: breaks two import rules at once, and must be reported for both. */
export const planted = [readFileSync, wanted];
