// The rows of the option table that concern encrypted connections: Redis' names and meanings.

import { inGroup, ranges } from "./option.ts";

/** Versions of the protocol, in the order of their age. */
export const tlsVersions = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"] as const;
export type TlsVersion = (typeof tlsVersions)[number];

export const tlsOptions = inGroup("encryption", [
  {
    name: "tls-port",
    ...ranges.portNumber,
    default: "0",
    when: "start",
    sameOn: "none",
    help: "TCP port for TLS connections, in addition to port, or the only port with port 0. Needs tls-cert-file and tls-key-file. 0: none.",
  },
  {
    name: "cluster-announce-tls-port",
    ...ranges.portNumber,
    default: "0",
    when: "start",
    sameOn: "none",
    help: "TLS port at which clients reach this node, if different from tls-port. 0: tls-port.",
  },
  {
    name: "tls-cert-file",
    type: "path",
    sameOn: "none",
    help: "This node's certificate in PEM format, followed by any intermediate certificates. When the file is replaced, new connections use the new certificate.",
  },
  {
    name: "tls-key-file",
    type: "path",
    sameOn: "none",
    help: "Private key for tls-cert-file, in PEM format. Keep it readable only by the node's user.",
  },
  {
    name: "tls-key-file-pass",
    type: "string",
    secret: true,
    sameOn: "none",
    help: "Password of tls-key-file, if it is encrypted.",
  },
  {
    name: "tls-ca-cert-file",
    type: "path",
    sameOn: "none",
    help: "CA certificates, in PEM format, used to verify clients and other nodes. Use your own CA: any certificate signed by one of these CAs is accepted.",
  },
  {
    name: "tls-ca-cert-dir",
    type: "path",
    sameOn: "none",
    help: "Directory of CA certificates, all of which are trusted.",
  },
  {
    name: "tls-auth-clients",
    type: "enum",
    values: ["no", "yes", "optional"],
    default: "yes",
    copiedBy: "none",
    help: "Whether clients on tls-port must present a certificate. yes: a certificate signed by a trusted CA is required. optional: a certificate is not required, but an invalid one is rejected. no: none is requested, so only passwords restrict access.",
  },
  {
    name: "tls-auth-clients-user",
    type: "enum",
    values: ["off", "CN", "URI"],
    default: "off",
    copiedBy: "none",
    help: "Authenticates a client as the ACL user named in its certificate, by the common name or by a URI among the subject alternative names. A client whose certificate matches no user connects as `default`.",
  },
  {
    name: "tls-protocols",
    type: "string",
    check: checkProtocols,
    help: "Allowed TLS versions, separated by spaces: TLSv1 TLSv1.1 TLSv1.2 TLSv1.3. Versions between the oldest and the newest listed are also allowed. Empty: TLSv1.2 and TLSv1.3.",
  },
  {
    name: "tls-ciphers",
    type: "string",
    help: "Ciphers for TLSv1.2 and older, in OpenSSL's cipher list format. Empty: secure defaults.",
  },
  {
    name: "tls-prefer-server-ciphers",
    type: "boolean",
    default: "no",
    sameOn: "none",
    help: "Chooses the cipher by the order of tls-ciphers instead of the client's preference.",
  },
  {
    name: "tls-session-caching",
    type: "boolean",
    default: "yes",
    sameOn: "none",
    help: "Lets a reconnecting client resume its TLS session, which skips most of the handshake. Clients store the sessions, so they use no memory on the node.",
  },
  {
    name: "tls-session-cache-timeout",
    ...ranges.seconds,
    hasRedisErrors: true,
    default: "300",
    sameOn: "none",
    help: "How long a TLS session can be resumed.",
  },
  {
    name: "tls-cluster",
    type: "enum",
    values: ["no", "yes", "optional"],
    default: "no",
    raft: "shared",
    aliases: ["tls-enabled"],
    sameOn: "members",
    copiedBy: "none",
    help: "Whether connections between nodes use TLS. yes: both nodes must present a certificate from a trusted CA that is valid for their host. optional: TLS is used if the other node supports it; use this while switching a cluster to or from yes. With yes or optional, port also accepts TLS connections.",
  },
  {
    name: "tls-replication",
    type: "boolean",
    default: "no",
    sameOn: "members",
    copiedBy: "none",
    help: "yes is the same as tls-cluster yes, because replication uses the connections between nodes. Accepted for compatibility with Redis.",
  },
  {
    name: "tls-client-cert-file",
    type: "path",
    sameOn: "none",
    help: "Certificate that this node presents when it connects to other nodes, if different from tls-cert-file.",
  },
  {
    name: "tls-client-key-file",
    type: "path",
    sameOn: "none",
    help: "Private key for tls-client-cert-file.",
  },
  {
    name: "tls-client-key-file-pass",
    type: "string",
    secret: true,
    sameOn: "none",
    help: "Password of tls-client-key-file, if it is encrypted.",
  },
]);

// Redis' text.
function checkProtocols(text: string): string | null {
  const words = text.toLowerCase().split(/\s+/);
  const known = ["", ...tlsVersions.map((version) => version.toLowerCase())];
  return words.every((word) => known.includes(word))
    ? null
    : "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.";
}
