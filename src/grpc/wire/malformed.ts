/** `corrupt`: the bytes are not a protobuf message. The other codes are results of validation. */
export type MalformedCode = "corrupt" | "missing" | "too_large" | "unknown_value" | "invalid";

/**
 * An invalid message from another process. `decoding` converts it into a result, so it is never thrown outside this
 * directory.
 */
export class Malformed extends Error {
  override readonly name = "Malformed";
  /** The path of the field, with the names from proto/: `.status.rulesets[0].state`. */
  path = "";

  /** @param detail The text after the field name. No space is inserted if it starts with `.` or `:`. */
  constructor(
    detail: string,
    readonly code: MalformedCode = "invalid",
  ) {
    super(detail);
  }
}

/** Reads a field or a list entry, and adds its name or index to the path of an error. */
export function within<T, W>(step: string | number, read: (wire: W) => T, wire: W): T {
  try {
    return read(wire);
  } catch (error) {
    if (error instanceof Malformed) error.path = `${typeof step === "number" ? `[${step}]` : `.${step}`}${error.path}`;
    throw error;
  }
}

export type Decoded<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly code: MalformedCode; readonly field: string; readonly reason: string };

/** Decodes a message from another process. Never throws. */
export function decoding<T>(message: string, read: () => T): Decoded<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    const {
      code,
      path,
      message: detail,
    } = error instanceof Malformed ? error : new Malformed(`could not decode protobuf data (${cause})`, "corrupt");
    const field = path.slice(1);
    const gap = field === "" || /^[.:]/.test(detail) ? "" : " ";
    return { ok: false, code, field, reason: `malformed ${message}: ${field}${gap}${detail}` };
  }
}
