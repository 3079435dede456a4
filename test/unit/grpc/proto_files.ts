import { fileURLToPath } from "node:url";
import protobuf from "protobufjs";

/** The messages as seen by an independent client that has only the `.proto` files. */
const root = new protobuf.Root();
root.resolvePath = (_, target) => fileURLToPath(new URL(`../../../proto/${target}`, import.meta.url));
root.loadSync(["quorate/v1/consensus.proto", "quorate/v1/admin.proto"]);

export type PlainMessage = Readonly<Record<string, unknown>>;

const typeOf = (name: string): protobuf.Type => root.lookupType(`quorate.v1.${name}`);

/** Decodes 64-bit integers as decimal strings and enums as numbers. */
export function readByProto(name: string, bytes: Uint8Array): PlainMessage {
  const type = typeOf(name);
  return type.toObject(type.decode(bytes), { longs: String });
}

export function writeByProto(name: string, message: PlainMessage): Buffer {
  const type = typeOf(name);
  return Buffer.from(type.encode(type.fromObject(message)).finish());
}

/** The gRPC paths of all methods except those with JSON messages, which `jsonCall` covers. */
export const declaredPaths = (): string[] =>
  ["Consensus", "Admin"].flatMap((service) =>
    root
      .lookupService(service)
      .methodsArray.filter(
        ({ requestType, responseType }) => requestType !== "JsonRequest" || responseType !== "JsonResponse",
      )
      .map(({ name }) => `/quorate.v1.${service}/${name}`),
  );

/** All fields, such as `NodeStatus.flushLsn`. */
export function declaredFields(): string[] {
  const { nested = {} } = root.lookup("quorate.v1") as protobuf.Namespace;
  return Object.values(nested).flatMap((definition) =>
    definition instanceof protobuf.Type ? definition.fieldsArray.map(({ name }) => `${definition.name}.${name}`) : [],
  );
}

/** Returns the fields present in a message, each qualified with its message type. */
export function fieldsIn(name: string, message: PlainMessage): string[] {
  const type = typeOf(name);
  return Object.entries(message).flatMap(([key, value]) => {
    const inner = type.fields[key]?.resolve().resolvedType;
    const parts = (Array.isArray(value) ? value : [value]) as PlainMessage[];
    const within = inner instanceof protobuf.Type ? parts.flatMap((part) => fieldsIn(inner.name, part)) : [];
    return [`${type.name}.${key}`, ...within];
  });
}
