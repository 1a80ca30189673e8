// Upgrades an outgoing connection to TLS. The server must present a certificate from a trusted authority, for the name or address
// that was dialled.

import type { Socket, SocketHandler } from "bun";
import { isIpAddress } from "../base/ip-address.ts";
import { handshakeFault } from "./accept.ts";
import type { Upgrade } from "./secure-context.ts";

/** The code of the runtime's error about a name. */
const wrongName = "ERR_TLS_CERT_ALTNAME_INVALID";

/** How connections that are opened from here are encrypted. */
export interface Exit {
  readonly upgrade: Upgrade;
  /** The name that is sent by SNI and verified in the peer's certificate, if it is not the host that is dialled. */
  readonly serverName?: string;
  /** Set if the connection may fall back to plaintext; called with the host and the reason when it does. */
  readonly fellBack?: (host: string, reason: string) => void;
}

export interface HandshakeOutcome {
  readonly succeeded: (encrypted: Socket<unknown>) => void;
  /** `reason` is a clause about the other side. */
  readonly failed: (reason: string) => void;
}

/**
 * Begins the client's side of the handshake on `socket`, which has just been opened to `host`. `handlers` get the events of the encrypted
 * connection. `socket` itself must not be used any more.
 */
export function beginHandshake(
  socket: Socket<unknown>,
  { upgrade, serverName: wantedName }: Exit,
  host: string,
  { handlers, outcome }: { readonly handlers: SocketHandler<unknown>; readonly outcome: HandshakeOutcome },
): Socket<unknown> {
  const name = wantedName ?? host;
  let state: "shaking hands" | "open" | "failed" = "shaking hands";
  const fail = (reason: string): void => {
    if (state !== "shaking hands") return;
    state = "failed";
    encrypted.terminate();
    outcome.failed(reason);
  };
  const [, encrypted] = socket.upgradeTLS<unknown>({
    tls: { ...upgrade, ...(isIpAddress(name) ? {} : { serverName: name }) },
    socket: {
      ...handlers,
      open: () => undefined,
      handshake: (opened, isDone, error) => {
        const fault =
          isDone || isAboutName(error) ? faultOf(opened, error, { upgrade, name }) : handshakeFault(error);
        if (fault !== null) return fail(fault);
        if (state !== "shaking hands") return;
        state = "open";
        outcome.succeeded(opened);
      },
      close: (closed, error) => {
        if (state === "open") void handlers.close?.(closed, error);
        else fail("the remote end closed the connection during the handshake");
      },
      error: (failed, error) => {
        if (state === "open") void handlers.error?.(failed, error);
        else fail(handshakeFault(error));
      },
    },
  });
  return encrypted;
}

/** What is wrong with the certificate that the other side has shown; null when nothing is, or none is asked for. */
function faultOf(
  socket: Socket<unknown>,
  error: Error | null,
  { upgrade, name }: { readonly upgrade: Upgrade; readonly name: string },
): string | null {
  if (!upgrade.rejectUnauthorized) return null;
  // The runtime also checks the name, but later and with a less precise message.
  const certificate = socket.getPeerX509Certificate();
  const proven = isIpAddress(name) ? certificate.checkIP(name) : certificate.checkHost(name);
  if (isAboutName(error) || (socket.authorized && proven === undefined))
    return `the remote certificate is not for ${name}, but for ${certificate.subjectAltName ?? certificate.subject}`;
  return socket.authorized ? null : handshakeFault(error);
}

function isAboutName(error: Error | null): boolean {
  return error !== null && "code" in error && error.code === wrongName;
}
