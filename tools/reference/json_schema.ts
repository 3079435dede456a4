/**
 * docs/reference/quorate.schema.json: the zod schema, widened to every spelling that the configuration reader accepts.
 */
import * as z from "zod";
import type { KeyDefault } from "../../src/config/key.js";
import { fileSchema } from "../../src/config/schema.js";
import type { ValueForm } from "../../src/config/value_types.js";
import { MEMBERS_MAX } from "../../src/core/limits.js";
import { PRESET_NAMES } from "../../src/core/ruleset/read_policy.js";

/** A part of zod's output, which includes the metadata of the zod schema. */
export interface Annotated {
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly keyDefault?: KeyDefault;
  readonly form?: ValueForm;
  readonly properties?: Readonly<Record<string, Annotated>>;
  readonly additionalProperties?: Annotated | false;
}

type Json = Readonly<Record<string, unknown>>;

export function annotatedSchema(): Annotated {
  return z.toJSONSchema(fileSchema, { io: "input", target: "draft-7" }) as Annotated;
}

const text = (pattern: string): Json => ({ type: "string", pattern });
const listOf = (items: Json): Json => ({ type: "array", items, minItems: 1 });
const mapOf = (values: Json): Json => ({ type: "object", additionalProperties: values });

function object(properties: Json, required: readonly string[] = Object.keys(properties)): Json {
  return { type: "object", properties, required, additionalProperties: false };
}

/** JSON Schema has no flag for case-insensitive patterns. */
function anyCase(words: readonly string[]): string {
  return `(${words.join("|").replace(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`)})`;
}

/** The enumeration lets an editor complete the usual spelling. */
function oneWordOf(words: readonly string[], synonyms: readonly string[] = []): readonly Json[] {
  return [{ type: "string", enum: words }, text(`^\\s*${anyCase([...words, ...synonyms])}\\s*$`)];
}

const VARIABLE: Json = { $ref: "#/definitions/variable" };
const RULE: Json = { $ref: "#/definitions/rule" };
const BOOLEANS: readonly Json[] = [
  { type: "boolean" },
  text(`^\\s*${anyCase(["true", "yes", "on", "false", "no", "off"])}\\s*$`),
  VARIABLE,
];
const SCALARS: readonly Json[] = [{ type: "string" }, { type: "number" }, { type: "boolean" }];
/** Without quotes, YAML reads `[fe80::1]` as a list. */
const HOSTS: readonly Json[] = [
  { type: "string", minLength: 1 },
  { ...listOf({ type: "string" }), maxItems: 1 },
];
const TIME_UNITS = anyCase([
  "ms",
  "msec",
  "milliseconds?",
  "s",
  "secs?",
  "seconds?",
  "m",
  "mins?",
  "minutes?",
  "h",
  "hours?",
]).replace("|[mM]|", "|m|");

/** The forms of a durability policy, as `readPolicy` accepts them. */
function ruleSchema(): Json {
  const count = (minimum: number) => ({ anyOf: [{ type: "integer", minimum }, text("^\\s*\\d+\\s*$"), VARIABLE] });
  const of = { anyOf: [listOf({ type: "string" }), mapOf({ anyOf: SCALARS })] };
  return {
    anyOf: [
      ...oneWordOf(PRESET_NAMES),
      text(`^\\s*\\{?\\s*${anyCase(["at_least", "zones"])}\\s*[:= ]\\s*\\d+\\s*\\}?\\s*$`),
      VARIABLE,
      object({ at_least: count(1), of }, ["at_least"]),
      object({ at_least: object({ copies: count(1), of }, ["copies"]) }),
      object({ zones: count(1) }),
      object({ spread: { type: "string" }, at_least: count(1) }),
      object({ label: { type: "string" }, at_least: count(1) }),
      object({ weight: mapOf(count(0)), at_least: count(1) }),
      object({ all: listOf(RULE) }),
      object({ any: listOf(RULE) }),
    ],
  };
}

/** @param base the schema that zod generates for the type. */
function spellingsOf(form: ValueForm, base: Json): readonly Json[] {
  switch (form.kind) {
    case "integer":
      return [
        { type: "integer", minimum: form.min, maximum: form.max },
        text("^\\s*\\d{1,3}(\\d*|(_\\d{3})+)\\s*$"),
        VARIABLE,
      ];
    case "boolean":
      return BOOLEANS;
    case "boolean_or_auto":
      return [...oneWordOf(["auto"]), ...BOOLEANS];
    case "duration":
      return [text(`^\\s*\\d+(\\.\\d{1,3})?\\s*${TIME_UNITS}\\s*$`), VARIABLE];
    case "size": {
      const { word, perSecond } = form.bounds;
      const size = text(`^\\s*\\d+(\\.\\d{1,6})?\\s*([kKMGT](i?B)?|[kmgt]b?)\\s*${perSecond ? "(/s\\s*)?" : ""}$`);
      return [size, ...(word === undefined ? [] : oneWordOf([word])), VARIABLE];
    }
    case "log_level":
      return [...oneWordOf(form.levels, ["warning"]), VARIABLE];
    case "host":
      return HOSTS;
    case "name":
      return [base, { type: "number" }, { type: "boolean" }, VARIABLE];
    case "label":
      return SCALARS;
    case "hba":
      return [base, { type: "string" }];
    case "schedule":
      return [base, { enum: ["off", false] }];
    case "node":
      return [base, ...HOSTS];
    case "policy":
      return [RULE, object({ leaders: mapOf(RULE) })];
  }
}

function widened({ form, keyDefault, description, ...schema }: Annotated): Json {
  const base: Record<string, unknown> = { ...schema };
  if (schema.properties !== undefined) {
    const keys = Object.entries(schema.properties);
    base.properties = Object.fromEntries(keys.map(([name, value]) => [name, widened(value)]));
    const required = keys.filter(([, value]) => value.keyDefault === "required").map(([name]) => name);
    if (required.length > 0) base.required = required;
  }
  if (schema.additionalProperties) base.additionalProperties = widened(schema.additionalProperties);
  const value = typeof keyDefault === "object" && "value" in keyDefault ? keyDefault.value : undefined;
  const spellings = form !== undefined ? spellingsOf(form, base) : "pattern" in base ? [base, VARIABLE] : null;
  return { description, default: value, ...(spellings === null ? base : { anyOf: spellings }) };
}

export function jsonSchema(annotated: Annotated): Json {
  const { $schema, ...root } = widened(annotated);
  const properties = root.properties as Readonly<Record<string, Json>>;
  return {
    $schema,
    $comment: "Generated by `npm run generate:reference`. Do not edit.",
    title: "quorate.yaml",
    ...root,
    properties: { ...properties, nodes: { ...properties.nodes, minProperties: 1, maxProperties: MEMBERS_MAX } },
    patternProperties: { "^x-": { description: "Ignored. Use it to define YAML anchors." } },
    definitions: { variable: text("\\$\\{[A-Za-z_][A-Za-z0-9_]*(:-[^{}]*)?\\}"), rule: ruleSchema() },
  };
}
