// Which links a node or a gateway accepts and keeps open. With a token, all links must use it. A node that also has a `cluster-password` is on
// its way to the token, and still has the links that it would have without one.

import { type Config, linkEncryptionOf } from "./config.ts";
import { clusterTokensIn, gatewayTokenIn } from "./tokens.ts";

/** How a connection is protected. */
export interface LinkSecurity {
  readonly isEncrypted?: boolean | undefined;
  /** The id of the token whose keys it uses. */
  readonly tokenId?: string | undefined;
}

/** The last value of `cluster-token` and its ids, because each new link asks for them. */
let known = { text: "", ids: [] as readonly string[] };

/** The ids of this process's tokens. */
export function tokenIdsOf(config: Config): readonly string[] {
  if (config.get("role") === "gateway") {
    const token = gatewayTokenIn(config.get("gateway-token"));
    return token === null ? [] : [token.id];
  }
  const text = config.get("cluster-token");
  if (text !== known.text) known = { text, ids: clusterTokensIn(text).map(({ id }) => id) };
  return known.ids;
}

/** Whether every link has to use a token. */
export function requiresToken(config: Config): boolean {
  return tokenIdsOf(config).length > 0 && config.get("cluster-password") === "";
}

/** Why a link may not be open, or null. */
export function linkProblem(config: Config, { isEncrypted, tokenId }: LinkSecurity): string | null {
  if (tokenId !== undefined)
    return tokenIdsOf(config).includes(tokenId) ? null : "its token has been replaced";
  if (requiresToken(config)) return "links have to use the token now";
  return isEncrypted !== true && linkEncryptionOf(config) === "yes" ? "links have to be encrypted now" : null;
}

/** Calls `callback` whenever an open link may have got a problem. */
export function onLinkRulesChanged(
  config: Config,
  callback: (problemOf: (link: LinkSecurity) => string | null) => void,
): void {
  const names = [
    "tls-cluster",
    "tls-replication",
    "cluster-token",
    "cluster-password",
    "gateway-token",
  ] as const;
  for (const name of names) config.onChange(name, () => callback((link) => linkProblem(config, link)));
}
