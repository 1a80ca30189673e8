// Upgrades an outgoing connection to TLS. The server must present a certificate from a trusted authority, for the name or address
// that was dialled; or one that proves the cluster's token.

import type { Socket, SocketHandler } from "bun";
import type { X509Certificate } from "node:crypto";
import { isIpAddress } from "../base/ip-address.ts";
import { handshakeFault } from "./accept.ts";
import { type ContextOptions, makeUpgrade, type Upgrade } from "./secure-context.ts";
import { holderFault, serverNameOf } from "./token-authority.ts";

/** The code of the runtime's error about a name. */
const wrongName = "ERR_TLS_CERT_ALTNAME_INVALID";

const mayLackToken = "; it may have no cluster-token";

/** How connections that are opened from here are encrypted. */
export interface Exit {
  readonly upgrade: Upgrade;
  /** The name that is sent by SNI and verified in the peer's certificate, if it is not the host that is dialled. */
  readonly serverName?: string;
  readonly token?: ExitToken | undefined;
  /** Tried next if the handshake fails. */
  readonly otherwise?: Exit | undefined;
  /** Set if the connection may fall back to plaintext; called with the host and the reason when it does. */
  readonly fellBack?: ((host: string, reason: string) => void) | undefined;
}

/** The token that the server must have. */
interface ExitToken {
  readonly id: string;
  /** The client proves it too, which is its login. */
  readonly isShown: boolean;
}

/** One way to encrypt, as data that another thread can get. */
export interface ExitStep {
  readonly context: ContextOptions;
  readonly token?: ExitToken;
}

/** Tries the steps in turn, and then plaintext if there is `fellBack`. Null without steps. */
export function exitOf(steps: readonly ExitStep[], fellBack?: Exit["fellBack"]): Exit | null {
  const [first, ...rest] = steps;
  if (first === undefined) return null;
  const { context, token } = first;
  return {
    ...{ upgrade: makeUpgrade(context), token, fellBack },
    ...(token && { serverName: serverNameOf(token.id) }),
    otherwise: exitOf(rest, fellBack) ?? undefined,
  };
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
  { upgrade, serverName: wantedName, token }: Exit,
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
          token !== undefined
            ? tokenFaultOf(opened, isDone, error, token)
            : isDone || isAboutName(error)
              ? faultOf(opened, error, { upgrade, name })
              : handshakeFault(error);
        if (fault !== null) return fail(fault);
        if (state !== "shaking hands") return;
        state = "open";
        outcome.succeeded(opened);
      },
      close: (closed, error) => {
        if (state === "open") void handlers.close?.(closed, error);
        else fail(`the remote end closed the connection during the handshake${token ? mayLackToken : ""}`);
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

function tokenFaultOf(
  socket: Socket<unknown>,
  isDone: boolean,
  error: Error | null,
  { id }: ExitToken,
): string | null {
  if (isDone && socket.authorized) return null;
  // Bun's types do not say it: there may be none.
  const certificate: X509Certificate | undefined = socket.getPeerX509Certificate();
  return certificate === undefined ? `${handshakeFault(error)}${mayLackToken}` : holderFault(id, certificate);
}

function isAboutName(error: Error | null): boolean {
  return error !== null && "code" in error && error.code === wrongName;
}
