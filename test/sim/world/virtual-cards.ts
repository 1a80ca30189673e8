// Machines with IPv4 addresses on several network cards. Two machines reach each other on a /24 network on which both have a card, unless
// that network is isolated: then each card leads nowhere, as behind the NAT of a virtual machine.

export class VirtualCards {
  /** The first three bytes, such as `10.1.0`. */
  readonly isolated = new Set<string>();
  /** The addresses of each machine that has cards. */
  readonly addresses = new Map<string, readonly string[]>();

  /** The machine that `caller` reaches at `address`; "" for none. Undefined unless the caller has cards and dials an IP address. */
  machineAt(address: string, caller: string): string | undefined {
    const own = this.addresses.get(caller);
    if (own === undefined || !/^\d/.test(address)) return undefined;
    if (address.startsWith("127.") || own.includes(address)) return caller;
    if (this.sourceFor(address, caller) === undefined || this.isolated.has(networkOf(address))) return "";
    return [...this.addresses].find(([, each]) => each.includes(address))?.[0] ?? "";
  }

  /** The address from which `caller` connects to `address`. */
  sourceFor(address: string, caller: string): string | undefined {
    const own = this.addresses.get(caller);
    return own && [...own, "127.0.0.1"].find((each) => networkOf(each) === networkOf(address));
  }
}

function networkOf(address: string): string {
  return address.slice(0, address.lastIndexOf("."));
}
