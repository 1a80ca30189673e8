// What a node's error reply means for a client that wants its command to be run somewhere in the cluster.

import type { Address } from "../config/option.ts";

/** MOVED, and what a follower with `cluster-enabled no` and a witness say in its place. */
const redirection =
  /^(?:MOVED \d+|READONLY This replica leaves all commands to its master,|ERR this node is a witness .* such as) \[?([^\s\]]*)\]?:(\d+)(?:;|$)/;

/** An election, a restart, a migration, an overload, a long script, or a disk that an operator can clear. */
const temporaryCodes = /^(BUSY|CLUSTERDOWN|LOADING|MISCONF|THROTTLED|TIMEOUT|TRYAGAIN)\b/;

/** The node that `error` names; null if it is no redirection. A redirection without a host is to that of `from`. */
export function redirectionOf(error: string, from: Pick<Address, "host">): Address | null {
  const match = redirection.exec(error);
  return match === null ? null : { host: match[1] || from.host, port: Number(match[2]) };
}

/** Whether the same command may succeed later, or at another node. */
export function isTemporary(error: string): boolean {
  return temporaryCodes.test(error) || redirection.test(error);
}

/** Whether the command may have been executed all the same. */
export function isOutcomeUnknown(error: string): boolean {
  return error.startsWith("TIMEOUT");
}
