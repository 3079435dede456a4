/** Chooses between the two addresses at which a peer may be reachable. */

import type { PeerAddress } from "./wire/nodes.js";

type Address = Omit<PeerAddress, "id">;

/** Compares literally, without resolving names. */
export function sameAddress(a: Address, b: Address): boolean {
  return a.host === b.host && a.port === b.port;
}

export class AddressChoice {
  /** Usually the address that the peer advertises. It always differs from `preferred`. */
  private alternate: { readonly address: PeerAddress; readonly isInUse: boolean } | null = null;

  constructor(private preferred: PeerAddress) {}

  get current(): PeerAddress {
    return this.alternate?.isInUse === true ? this.alternate.address : this.preferred;
  }

  get isUsingAlternate(): boolean {
    return this.alternate?.isInUse === true;
  }

  /** Replaces the alternate address, or drops it if given the preferred one. Returns whether there is a new one. */
  offer(address: Address): boolean {
    if (this.alternate !== null && sameAddress(this.alternate.address, address)) return false;
    const isInUse = this.isUsingAlternate;
    this.alternate = sameAddress(this.preferred, address) ? null : { address: this.withId(address), isInUse };
    return this.alternate !== null;
  }

  /** Makes this the current address, and keeps the preferred one. */
  use(address: Address): void {
    if (!sameAddress(this.preferred, address)) this.alternate = { address: this.withId(address), isInUse: true };
    else if (this.isUsingAlternate) this.toggle();
  }

  /** Switches to the other address. Returns false if there is only one. */
  toggle(): boolean {
    if (this.alternate === null) return false;
    this.alternate = { ...this.alternate, isInUse: !this.alternate.isInUse };
    return true;
  }

  /** Makes this the only address. */
  reset(address: Address): void {
    this.preferred = this.withId(address);
    this.alternate = null;
  }

  private withId({ host, port }: Address): PeerAddress {
    return { id: this.preferred.id, host, port };
  }
}
