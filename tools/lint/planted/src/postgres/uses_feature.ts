import { hidden } from "../features/a/service/private.js";

export const used = hidden;
