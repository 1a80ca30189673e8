// By which names this port may be called. A page from elsewhere can have a name of its own lead to this machine, and then counts as coming
// from here; it cannot do that with an address.

import { isIpAddress } from "../base/ip-address.ts";

/** The name in a header `Host`, or in an origin: without port and brackets. */
export function hostNameIn(host: string): string {
  return host
    .replace(/^https?:\/\//, "")
    .replace(/:\d*$/, "")
    .replace(/^\[(.*)\]$/, "$1");
}

/** Whether the host name is one that no third party can point at this node. */
export function isOwnName(host: string | null): boolean {
  if (host === null) return true;
  const name = hostNameIn(host);
  return name === "localhost" || isIpAddress(name);
}
