// Opens one listening socket for each address of `bind`, all on the same port. The caller supplies the kind of socket.

import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";

/** An address cannot be listened on. */
export class ListenError extends Error {
  override readonly name = "ListenError";
  readonly code: string;

  /** `place` names the kind of socket and its address. */
  constructor(place: string, cause: unknown) {
    const code = codeOf(cause) ?? messageOf(cause);
    super(`Could not create server ${place}: ${code}`, { cause });
    this.code = code;
  }
}

/** The error for an address that this machine does not have. */
const notAvailable = "EADDRNOTAVAIL";
/** The errors for an address family that this machine does not support. */
const notSupported = new Set(["EAFNOSUPPORT", "EPFNOSUPPORT", "EPROTONOSUPPORT", "ESOCKTNOSUPPORT"]);
/** With port 0 the kernel picks one for the first address; it may be taken on another. */
const pickAttemptsMax = 10;

export interface BoundSocket {
  readonly port?: number | undefined;
  stop(closesAll: boolean): unknown;
}

export interface BindOptions<Socket extends BoundSocket> {
  /** Redis' notation: `*` and `::*` are all addresses of a protocol, a leading `-` means "if the address exists". */
  readonly bind: readonly string[];
  /** 0 lets the kernel pick one. */
  readonly port: number;
  readonly logger: Logger;
  /** Listens there, on one protocol only; throws the runtime's error. */
  readonly open: (hostname: string, port: number) => Socket;
}

/** Listens on all addresses, or throws ListenError and listens on none. Returns the sockets by their words in `bind`. */
export function listenOnAll<Socket extends BoundSocket>(options: BindOptions<Socket>): Map<string, Socket> {
  for (let attempt = 1; ; attempt++) {
    const opened = new Map<string, Socket>();
    let { port } = options;
    try {
      for (const word of options.bind) {
        const socket = listenOn(word, port, options);
        if (socket === null) continue;
        opened.set(word, socket);
        port = socket.port ?? port;
      }
      if (opened.size === 0 && options.bind.length > 0)
        throw new ListenError(tcpPlace("-", options.port), "none of the bind addresses is available");
      return opened;
    } catch (error) {
      for (const socket of opened.values()) socket.stop(true);
      const unlucky = options.port === 0 && error instanceof ListenError && error.code === "EADDRINUSE";
      if (!unlucky || attempt === pickAttemptsMax) throw error;
    }
  }
}

/** Null if an optional address is missing, or the machine does not support its address family. */
function listenOn<Socket extends BoundSocket>(
  word: string,
  port: number,
  { open, logger }: BindOptions<Socket>,
): Socket | null {
  const optional = word.startsWith("-");
  const hostname = hostnameOf(optional ? word.slice(1) : word);
  try {
    return open(hostname, port);
  } catch (cause) {
    const error = new ListenError(tcpPlace(hostname, port), cause);
    if (!notSupported.has(error.code) && !(optional && error.code === notAvailable)) throw error;
    logger[optional ? "verbose" : "warning"](`Not listening on ${hostname}: ${error.code}`);
    return null;
  }
}

/** Whether the words of `bind` cover this IP address of the machine. */
export function isBound(bind: readonly string[], address: string): boolean {
  const wildcard = address.includes(":") ? "::" : "0.0.0.0";
  return bind.some((word) => [address, wildcard].includes(hostnameOf(word.replace(/^-/, ""))));
}

/** Whether a word of `bind` is neither an IP address nor a wildcard. */
export function isHostName(word: string): boolean {
  return /[a-z]/i.test(word) && !word.includes(":");
}

function tcpPlace(hostname: string, port: number): string {
  return `TCP listening socket ${hostname}:${port}`;
}

function hostnameOf(word: string): string {
  if (word === "*") return "0.0.0.0";
  if (word === "::*") return "::";
  return word;
}

function codeOf(cause: unknown): string | null {
  return cause instanceof Error && "code" in cause && typeof cause.code === "string" ? cause.code : null;
}
