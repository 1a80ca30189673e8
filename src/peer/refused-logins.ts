// Which failures of a link mean that the other end does not accept this end's login.

import { gatewayErrors } from "../resp/gateway-errors.ts";
import { linkErrors } from "../resp/link-errors.ts";
import { otherToken } from "../tls/token-authority.ts";

const credentialErrors = [
  "DENIED ",
  gatewayErrors.clusterPassword,
  linkErrors.tokenRequired,
  linkErrors.notEncrypted,
];

/** The user is unknown, has another password, or lacks a permission. */
export function isRefusedUser(failure: string): boolean {
  return /^(WRONGPASS|NOAUTH|NOPERM) /.test(failure);
}

/** The node wants another user or password, a token or a certificate. */
export function isRefusedLogin(failure: string): boolean {
  return isRefusedUser(failure) || credentialErrors.some((text) => failure.startsWith(text));
}

/** The node has a cluster-token, but not the one of this end. */
export function isRefusedToken(failure: string): boolean {
  return failure.includes(otherToken);
}
