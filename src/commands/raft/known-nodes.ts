// Whether a client may act as another node, where nodes must prove that by a certificate.

import { type Config, linkEncryptionOf } from "../../config/config.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";

/** Whether a node may come on the client's connection. */
export function mayBeNode({ encryption }: ClientPort, config: Config): boolean {
  return encryption?.isCertified === true || linkEncryptionOf(config) !== "yes";
}
