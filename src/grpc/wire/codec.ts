/**
 * Encodes and decodes one message type. gRPC is given only bytes, so that malformed messages are reported in one place
 * and a status is encoded once for all watchers.
 */
import type { Envelope, ProtocolRange } from "../envelope.js";
import type * as pb from "../gen/quorate/v1/cluster.js";
import { boundedReader } from "./bounded_reader.js";
import { checked, count, name, nodeId, systemIdentifier, token } from "./kinds.js";
import { type Decoded, decoding, within } from "./malformed.js";
import { type Message, message, orNull } from "./table.js";

export interface Codec<T> {
  encode(envelope: Envelope, body: T): Buffer;
  decode(bytes: Uint8Array): Decoded<Enveloped<T>>;
}

/** A codec and its generated type, which lets the compiler match it with the method of a service. */
export interface CodecOf<T, W> extends Codec<T> {
  readonly type: pb.MessageFns<W>;
}

export interface Enveloped<T> {
  readonly envelope: Envelope;
  readonly body: T;
}

const range = message<ProtocolRange, pb.ProtocolRange>({ min: count, max: count }, ({ min, max }) =>
  min < 1 || min > max ? `${min} to ${max} is not a valid range` : undefined,
);

const sender = message<NonNullable<Envelope["sender"]>, pb.Sender>({
  node: nodeId,
  incarnation: token,
  systemIdentifier: orNull(systemIdentifier),
});

const cluster = checked(name, (value) => (value === "" ? "is missing" : undefined), "missing");

const envelope = message<Envelope, pb.Envelope>({
  cluster,
  protocol: range,
  sender: orNull(sender),
  to: orNull(nodeId),
});

/** Every request and response has an envelope. The remaining fields form the body. */
export function codec<T, W extends { envelope: pb.Envelope | undefined }>(
  messageName: string,
  type: pb.MessageFns<W>,
  body: Message<T, NoInfer<W>>,
): CodecOf<T, W> {
  return {
    type,
    encode: (sent, value) =>
      Buffer.from(type.encode({ ...body.write(value), envelope: envelope.write(sent) }).finish()),
    decode: (bytes) =>
      decoding(messageName, () => {
        const wire = type.decode(boundedReader(bytes));
        return { envelope: within("envelope", envelope.read, wire.envelope), body: body.read(wire) };
      }),
  };
}
