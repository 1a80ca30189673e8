// Upgrades an accepted connection to TLS. The runtime does that for its own `node:tls`, but its published types lack the options for a server.

import type { Socket, SocketHandler } from "bun";
import { messageOf } from "../base/message-of.ts";
import type { Upgrade } from "./secure-context.ts";

/**
 * Runs the server's side of the handshake on `socket`; `received` has the bytes that were read already. `handlers` get the events of the
 * encrypted connection. `socket` itself must not be used any more, although its own handlers are still called for every packet.
 */
export function acceptHandshake<Data>(
  socket: Socket<Data>,
  upgrade: Upgrade,
  handlers: SocketHandler<Data>,
  { data, received }: { readonly data: Data; readonly received: Uint8Array },
): Socket<Data> {
  const options = {
    isServer: true,
    tls: { ...upgrade },
    data,
    socket: handlers,
    initialData: received,
  };
  const [, encrypted] = socket.upgradeTLS<Data>(options);
  return encrypted;
}

const sentences: readonly (readonly [RegExp, string])[] = [
  // The first is what OpenSSL does by TLSv1.3: its word of it cannot be read.
  [
    /BAD_PACKET_LENGTH|disconnected before secure TLS/i,
    "the remote end aborted the handshake: it may have rejected this node's certificate",
  ],
  [/BAD_RECORD_MAC|BAD_DECRYPT/, "the received data cannot be decrypted"],
  [/WRONG_VERSION_NUMBER|HTTP_REQUEST|HTTPS_PROXY_REQUEST/, "the remote end does not use TLS"],
  [/PEER_DID_NOT_RETURN_A_CERTIFICATE/, "the remote end presented no certificate"],
  [/CERT_HAS_EXPIRED|certificate has expired/, "the remote certificate has expired"],
  [/CERT_NOT_YET_VALID/, "the remote certificate is not valid yet"],
  [
    /UNABLE_TO_(VERIFY|GET)|SELF_SIGNED|CERT_SIGNATURE_FAILURE/,
    "the remote certificate is not signed by a trusted CA",
  ],
  [/UNSUPPORTED_PROTOCOL/, "the remote end supports none of tls-protocols"],
  [/NO_SHARED_CIPHER/, "the remote end supports none of tls-ciphers"],
  [/ALERT_UNKNOWN_CA/, "the remote end does not trust the CA of this node's certificate"],
  [/ALERT_(BAD_CERTIFICATE|CERTIFICATE_UNKNOWN)/, "the remote end rejected this node's certificate"],
  [/ALERT_CERTIFICATE_EXPIRED/, "the remote end rejected this node's certificate as expired"],
];

/** Whether the runtime reports what was wrong with an encrypted connection, rather than an error of ours. */
export function isTlsFault(error: Error): boolean {
  return "code" in error && /^(EPROTO|ERR_SSL_)/.test(String(error.code));
}

/** Why a handshake has failed, as a clause about the peer. */
export function handshakeFault(error: unknown): string {
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const text = `${code} ${messageOf(error)}`;
  const known = sentences.find(([pattern]) => pattern.test(text))?.[1];
  return known ?? text.replace(/^.*:/, "").trim().replaceAll("_", " ").toLowerCase();
}
