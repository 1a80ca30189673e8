// Whether a client may act as another node, where nodes must prove that by a certificate.

import { type Config, linkEncryptionOf } from "../../config/config.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";

/** Whether the client's connection is secure enough to be that of a node. */
export function mayBeNode({ encryption }: ClientPort, config: Config): boolean {
  return encryption?.isCertified === true || linkEncryptionOf(config) !== "yes";
}
