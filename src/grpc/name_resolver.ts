/** Makes channels use the process's resolver. That of grpc-js discards a lookup together with its channel. */
import { experimental, Metadata, status } from "@grpc/grpc-js";
import { splitHostPort } from "../platform/host_port.js";
import { hostResolver } from "../platform/host_resolver.js";

const SCHEME = "quorate";

/** Resolves once, because every caller replaces a channel that has failed. */
class NameResolver implements experimental.Resolver {
  private lookup: Promise<unknown> | null = null;

  constructor(
    private readonly target: experimental.GrpcUri,
    private readonly listener: experimental.ResolverListener,
  ) {}

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    if (this.lookup !== null) return;
    const lookup = endpointsOf(this.target.path).then((endpoints) => {
      if (this.lookup === lookup) this.listener(endpoints, {}, null, "");
    });
    this.lookup = lookup;
  }

  /** Also called when the channel becomes idle. It may be used again afterwards. */
  destroy(): void {
    this.lookup = null;
  }
}

async function endpointsOf(authority: string): Promise<Parameters<experimental.ResolverListener>[0]> {
  const { host: name = authority, port = 0 } = splitHostPort(authority) ?? {};
  try {
    const addresses = await hostResolver.resolve(name);
    return { ok: true, value: addresses.map((host) => ({ addresses: [{ host, port }] })) };
  } catch {
    const details = `Name resolution failed for target ${authority}`;
    return { ok: false, error: { code: status.UNAVAILABLE, details, metadata: new Metadata() } };
  }
}

experimental.registerResolver(SCHEME, NameResolver);

/** The channel target for a host name. */
export function namedTarget(host: string, port: number): string {
  return `${SCHEME}:${host}:${port}`;
}
