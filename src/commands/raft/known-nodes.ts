// Whether a client may act as another node, where nodes must prove that by a token or a certificate.

import { type Config, linkEncryptionOf } from "../../config/config.ts";
import { requiresToken } from "../../config/link-security.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import { linkErrors } from "../../resp/link-errors.ts";

/** The error reply unless the client's connection is secure enough to be that of a node. */
export function nodeRefusal({ access, encryption }: ClientPort, config: Config): string | null {
  const isByToken = encryption?.tokenId !== undefined;
  if (isByToken ? !encryption.isCertified : requiresToken(config)) {
    access.noteMissingToken();
    return linkErrors.tokenRequired;
  }
  return encryption?.isCertified === true || linkEncryptionOf(config) !== "yes"
    ? null
    : linkErrors.notEncrypted;
}

/** The same for a gateway, which shows no certificate under a token. So its user must have a password. */
export function gatewayRefusal({
  client,
  config,
  server,
}: Pick<LocalContext, "client" | "config" | "server">): string | null {
  const hasPassword = server.access.user(client.user)?.needsNoPassword === false;
  return client.encryption?.tokenId !== undefined && hasPassword ? null : nodeRefusal(client, config);
}
