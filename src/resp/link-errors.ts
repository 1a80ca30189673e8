// The errors for a connection that lacks the token or the certificate which this node requires.

export const linkErrors = {
  certificateRequired:
    "DENIED this node serves only clients with a certificate (tls-auth-clients), and holders of the cluster-token",
  tokenRequired:
    "ERR this cluster has a cluster-token: give it to every node, and a gateway-token to every gateway",
  noAuthOrToken:
    "NOAUTH Authentication required. Nodes of this cluster log in with its cluster-token, and gateways with a gateway-token.",
  notEncrypted:
    "ERR tls-cluster: this node accepts peer connections only over TLS, with a certificate from a trusted CA",
} as const;
