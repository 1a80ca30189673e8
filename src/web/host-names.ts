// The host names under which this port may be reached. This prevents DNS rebinding: another site can point its own name at this machine,
// and its pages then count as same-origin. It cannot do that with an IP address.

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
