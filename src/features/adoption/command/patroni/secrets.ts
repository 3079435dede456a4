/** Detects passwords in values that would otherwise be copied to quorate.yaml. */
import { isSecretSetting } from "../../../../config/secrets.js";
import { redactText } from "../../../../platform/telemetry/redact.js";
import type { EffectiveConfig } from "./effective.js";

/** Forms that occur only in commands. */
const SECRET_ARGUMENT = /--(password|token|secret)\s|\bBearer\s|\bcurl\b.*\s(-u|--user)\s*\S+:/i;

export function hasSecret(name: string, text: string, config: EffectiveConfig): boolean {
  if (isSecretSetting(name, text) || SECRET_ARGUMENT.test(text) || redactText(text) !== text) return true;
  const words = text.split(/[\s'"]+/);
  return words.length > 1 && passwordsOf(config).some((password) => words.includes(password));
}

/** A password that equals a role name or the cluster name cannot be distinguished from that name. */
function passwordsOf(config: EffectiveConfig): readonly string[] {
  const valuesOf = (name: RegExp) =>
    [...config.keys.values()].flatMap((key) => (name.test(key.name) && typeof key.value === "string" ? key.value : []));
  const names = new Set(valuesOf(/^scope$|\.username$/));
  return valuesOf(/(password|token)$/).filter((password) => password.length > 3 && !names.has(password));
}
