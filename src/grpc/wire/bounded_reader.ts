import { BinaryReader } from "@bufbuild/protobuf/wire";
import * as admin from "../gen/quorate/v1/admin.js";
import * as cluster from "../gen/quorate/v1/cluster.js";
import * as consensus from "../gen/quorate/v1/consensus.js";
import { WIRE_LIMITS } from "./limits.js";
import { Malformed } from "./malformed.js";

// Generated decoders accept a nested message that ends before or after its declared length, and ts-proto has no option
// to reject it. They call each other through these objects, so replacing `decode` adds the check at every level.
for (const [name, exported] of [cluster, consensus, admin].flatMap((file) => Object.entries<unknown>(file))) {
  const type = exported as Partial<cluster.MessageFns<unknown>>;
  const { decode } = type;
  if (decode === undefined) continue;
  type.decode = (input, length) => {
    if (length === undefined || !(input instanceof BinaryReader)) return decode(input, length);
    const end = input.pos + length;
    const message = decode(input, length);
    if (input.pos !== end) throw new Malformed(`${name} does not match its declared length`, "corrupt");
    return message;
  };
}

/**
 * A reader that aborts decoding after too many tags and lengths. An empty nested message takes two bytes on the wire
 * but about 100 bytes of memory, so the size limit alone does not bound decoding time and memory.
 */
export function boundedReader(bytes: Uint8Array): BinaryReader {
  const reader = new BinaryReader(bytes);
  const read = reader.uint32;
  let remaining: number = WIRE_LIMITS.wireNumbers;
  reader.uint32 = () => {
    if (remaining === 0) throw new Malformed(`more than ${WIRE_LIMITS.wireNumbers} tags and lengths`, "too_large");
    remaining -= 1;
    return read.call(reader);
  };
  return reader;
}
