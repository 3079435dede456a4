import { expect } from "vitest";
import { boundedReader } from "../../../src/grpc/wire/bounded_reader.js";
import type { CodecOf } from "../../../src/grpc/wire/codec.js";

export type AnyCodec = CodecOf<unknown, unknown>;

/**
 * A codec reports any unexpected exception as `corrupt`. That code is correct exactly if the protobuf decoder rejects the
 * bytes. Otherwise it hides a bug in the validation.
 */
export function expectNoInternalError(codec: AnyCodec, bytes: Uint8Array): void {
  const decoded = codec.decode(bytes);
  const error = protobufError(codec, bytes);
  expect(error).not.toBeInstanceOf(TypeError);
  expect(!decoded.ok && decoded.code === "corrupt", decoded.ok ? "accepted" : decoded.reason).toBe(error !== null);
}

function protobufError({ type }: AnyCodec, bytes: Uint8Array): unknown {
  try {
    type.decode(boundedReader(bytes));
    return null;
  } catch (error) {
    return error;
  }
}
