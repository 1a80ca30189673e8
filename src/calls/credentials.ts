// The login with which a node or a gateway calls nodes.

import type { Config } from "../config/config.ts";
import { gatewayTokenIn } from "../config/tokens.ts";
import type { Credentials } from "../peer/hello.ts";

/** Null when no password is configured, since then none is needed. */
export function credentialsOf(config: Config): Credentials | null {
  const kind = config.get("role") === "gateway" ? "gateway" : "cluster";
  const token = kind === "gateway" ? gatewayTokenIn(config.get("gateway-token")) : null;
  if (token !== null) return { user: token.user, password: token.password };
  const password = config.get(`${kind}-password`);
  return password === "" ? null : { user: config.get(`${kind}-user`), password };
}
