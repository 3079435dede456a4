import { hidden } from "../a/service/private.js";

export const decision = hidden;
