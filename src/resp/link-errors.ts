// The errors for a connection that lacks the token or the certificate which this node requires.

import { errors } from "./errors.ts";

export const linkErrors = {
  certificateRequired:
    "DENIED this node serves only clients with a certificate (tls-auth-clients), and holders of the cluster-token",
  tokenRequired:
    "ERR this cluster has a cluster-token: give it to every node, and a gateway-token to every gateway",
  noAuthOrToken:
    "NOAUTH Authentication required. Nodes of this cluster log in with its cluster-token, and gateways with a gateway-token.",
  onlyByToken: "NOPERM this command is only for a connection that has proven the cluster-token",
  notEncrypted:
    "ERR tls-cluster: this node accepts peer connections only over TLS, with a certificate from a trusted CA",
} as const;

/** How a node or a tool reports another node's error reply. Redis' text for protected mode advises to turn that mode off. */
export function refusalForNode(error: string): string {
  return error === errors.protectedMode
    ? "DENIED that node has no requirepass, so from other machines it accepts only its cluster-token. Give all nodes both secrets"
    : error;
}
