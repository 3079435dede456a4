/**
 * Converts between the types of the core and the messages that ts-proto generates from proto/, and validates what is
 * received. A table has one entry for each field. The compiler checks it against both types.
 */
import { snakeCase } from "../../core/snake_case.js";
import { Malformed, within } from "./malformed.js";

/** Converts between a core value `T` and its generated representation `W`. */
export interface Kind<T, W = T> {
  readonly write: (value: T) => W;
  /** Validates and converts. Throws Malformed. */
  readonly read: (wire: W) => T;
}

/** A nested message is required, unless `orNull` or `orAbsent` wraps it. */
export interface Message<T, W> {
  readonly write: (value: T) => W;
  readonly read: (wire: W | undefined) => T;
}

/** A core value that is stored in one or more fields of the message `W`. */
export interface Field<T, W> {
  readonly set: (wire: W, value: T) => void;
  readonly get: (wire: W) => T;
}

/** A Kind is enough where the field has the same name in both types. */
type Table<T, W> = { readonly [K in keyof T]-?: Field<T[K], W> | (K extends keyof W ? Kind<T[K], W[K]> : never) };

/** A field whose name in proto/ differs from its name in the core. */
export function named<T, W, K extends keyof W & string>(key: K, { write, read }: Kind<T, W[K]>): Field<T, W> {
  const path = snakeCase(key);
  return {
    set: (wire, value) => {
      wire[key] = write(value);
    },
    get: (wire) => within(path, read, wire[key]),
  };
}

export const orNull = <T, W>({ write, read }: Kind<T, W>): Kind<T | null, W | undefined> => ({
  write: (value) => (value === null ? undefined : write(value)),
  read: (wire) => (wire === undefined ? null : read(wire)),
});

export const orAbsent = <T, W>({ write, read }: Kind<T, W>): Kind<T | undefined, W | undefined> => ({
  write: (value) => (value === undefined ? undefined : write(value)),
  read: (wire) => (wire === undefined ? undefined : read(wire)),
});

/** For a field that is optional only in proto/. Its absence is read as `safe`. */
export const orElse = <T, W>({ write, read }: Kind<T, W>, safe: T): Kind<T, W | undefined> => ({
  write,
  read: (wire) => (wire === undefined ? safe : read(wire)),
});

/** For a field that is optional only in proto/, and has no safe default. */
export const present = <T, W>({ write, read }: Kind<T, W>): Kind<T, W | undefined> => ({
  write,
  read: (wire) => read(required(wire)),
});

/** Shared by all empty lists: a message has many lists, and most are empty. */
const NONE: readonly never[] = Object.freeze([]);

export const listOf = <T, W>({ write, read }: Kind<T, W>, maxLength: number): Kind<readonly T[], W[]> => ({
  write: (values) => values.map(write),
  read: (wire) =>
    wire.length === 0 ? NONE : bounded(wire, maxLength).map((entry, index) => within(index, read, entry)),
});

/** An empty list is represented as undefined in the core. */
export const orEmpty = <T, W>({ write, read }: Kind<readonly T[], W[]>): Kind<readonly T[] | undefined, W[]> => ({
  write: (values = NONE) => write(values),
  read: (wire) => (wire.length === 0 ? undefined : read(wire)),
});

/** A list for display. The sender truncates it, because the receiver would reject a longer one. */
export function firstOf<T, W>(kind: Kind<T, W>, maxLength: number): Kind<readonly T[], W[]> {
  const { write, read } = listOf(kind, maxLength);
  return { write: (values) => write(values.slice(0, maxLength)), read };
}

export function bounded<T>(values: readonly T[], maxLength: number): readonly T[] {
  if (values.length <= maxLength) return values;
  throw new Malformed(`has ${values.length} entries, at most ${maxLength} are allowed`, "too_large");
}

/** @param validate Returns an error if the fields are inconsistent with each other. */
export function message<T extends object, W>(
  table: Table<T, W>,
  validate: (value: T) => string | undefined = () => undefined,
): Message<T, W> {
  type Plain = Record<string, unknown>;
  const fields = Object.entries<Kind<unknown> | Field<unknown, Plain>>(table as never).map(([key, entry]) => ({
    key,
    ...("get" in entry ? entry : named<unknown, Plain, string>(key, entry)),
  }));
  return {
    write: (value) => {
      const wire: Plain = {};
      for (const { key, set } of fields) set(wire, value[key as keyof T]);
      return wire as W;
    },
    read: (wire) => {
      const received = required(wire) as Plain;
      const value: Plain = {};
      for (const { key, get } of fields) {
        const read = get(received);
        if (read !== undefined) value[key] = read;
      }
      const errorText = validate(value as T);
      if (errorText !== undefined) throw new Malformed(errorText);
      return value as T;
    },
  };
}

function required<W>(wire: W | undefined): W {
  if (wire === undefined) throw new Malformed("is missing", "missing");
  return wire;
}

/** A message whose fields are arranged differently in the core. */
export const arranged = <T, F, W>(
  flat: Message<F, W>,
  toFlat: (value: T) => F,
  toCore: (read: F) => T,
): Message<T, W> => ({ write: (value) => flat.write(toFlat(value)), read: (wire) => toCore(flat.read(wire)) });

/** One case of a `oneof`. */
export interface Case<T, W> {
  /** Returns undefined if the value belongs to another case. */
  readonly write: (value: T) => W | undefined;
  readonly read: (wire: W) => T;
}

/** @param of The part of the value that is sent; undefined if the value belongs to another case. */
export const when = <T, P, W>(
  kind: Kind<P, W>,
  of: (value: T) => P | undefined,
  build: (read: P) => T,
): Case<T, W> => ({
  write: (value) => {
    const part = of(value);
    return part === undefined ? undefined : kind.write(part);
  },
  read: (wire) => build(kind.read(wire)),
});

interface Chosen {
  readonly $case: string;
  readonly value: unknown;
}

/** A message that consists of the `oneof` called `key`. The first case that accepts a value is written. */
export function oneOf<T, W>(
  key: keyof W & string,
  cases: { readonly [C in Extract<W[keyof W], Chosen> as C["$case"]]: Case<T, C["value"]> },
  missing = `${key} is missing`,
): Message<T, W> {
  const entries = Object.entries<Case<T, unknown>>(cases as never);
  return {
    write: (core) => {
      for (const [$case, { write }] of entries) {
        const value = write(core);
        if (value !== undefined) return { [key]: { $case, value } } as W;
      }
      throw new Error(`no oneof case matches ${JSON.stringify(core)}`);
    },
    read: (wire) => {
      const chosen = required(wire)[key] as Chosen | undefined;
      const match = entries.find(([$case]) => $case === chosen?.$case);
      if (match === undefined) throw new Malformed(missing, "missing");
      return within(snakeCase(match[0]), match[1].read, chosen?.value);
    },
  };
}
