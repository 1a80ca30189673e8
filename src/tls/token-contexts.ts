// The TLS contexts of a process that has cluster tokens: one certificate for each token, made in memory.

import { type ClusterToken, gatewayTokenIn } from "../config/tokens.ts";
import type { ExitStep } from "./dial.ts";
import {
  type ContextOptions,
  type HttpsOptions,
  httpsOptionsOf,
  makeUpgrade,
  type Upgrade,
} from "./secure-context.ts";
import { holderCertificateOf, tokenAuthorityOf, trustAnchorOf } from "./token-authority.ts";

/** How an incoming connection is upgraded. */
export interface Entrance {
  readonly upgrade: Upgrade;
  /** Set if the client has asked for a token: the id of the one whose keys it gets. */
  readonly tokenId?: string;
}

/** The options of an operator that concern clients. */
export type ClientSettings = Pick<
  ContextOptions,
  "ciphers" | "prefersOwnCiphers" | "protocols" | "sessionSeconds"
>;

interface Holder {
  readonly id: string;
  readonly context: ContextOptions & { readonly keyPair: NonNullable<ContextOptions["keyPair"]> };
}

/** A gateway presents no certificate, and the refusal of another token is to have a reason, so the caller gives the verdict. */
const betweenHolders = {
  ...{ protocols: "TLSv1.3", ciphers: "", prefersOwnCiphers: false, sessionSeconds: 0 },
  demand: "certificate",
} as const;

/** It is made again when the tokens or the hosts change. */
export class TokenContexts {
  readonly #holders: readonly Holder[];
  readonly #settings: ClientSettings;
  readonly #entrances = new Map<Holder | "clients", Entrance>();

  /** There is at least one token. Clients reach this node at `hosts`. */
  constructor(
    tokens: readonly ClusterToken[],
    hosts: readonly string[] = [],
    settings: ClientSettings = betweenHolders,
  ) {
    this.#settings = settings;
    this.#holders = tokens.map((token) => {
      const authority = tokenAuthorityOf(token);
      const { certificate: chain, key } = holderCertificateOf(authority, hosts);
      return {
        id: token.id,
        context: { ...betweenHolders, keyPair: { chain, key }, authorities: [authority.issued.certificate] },
      };
    });
  }

  /** The tokens in the order in which they are tried. Unless `showsToken`, the connection is that of any client. */
  exitSteps(showsToken: boolean): readonly ExitStep[] {
    return this.#holders.map(({ context, id }) => ({
      context: showsToken ? context : { ...context, keyPair: null },
      token: { id, isShown: showsToken },
    }));
  }

  /** For a connection that asks for the token `id`. If this node lacks it, the other end learns that from the certificate. */
  entranceFor(id: string): Entrance {
    const holder = this.#holders.find((each) => each.id === id) ?? this.#holders[0]!;
    return this.#entrances.getOrInsertComputed(holder, () => ({
      upgrade: makeUpgrade(holder.context),
      tokenId: holder.id,
    }));
  }

  /** For a client that trusts the CA of the first token. */
  get clientEntrance(): Entrance {
    const { context } = this.#holders[0]!;
    return this.#entrances.getOrInsertComputed("clients", () => ({
      upgrade: makeUpgrade({ ...context, ...this.#settings, demand: "nothing" }),
    }));
  }

  get https(): HttpsOptions {
    return httpsOptionsOf({ ...this.#holders[0]!.context, ...this.#settings });
  }
}

/** How a gateway connects; none for an empty `gateway-token`. It shows no certificate, and logs in with its password. */
export function gatewayExitSteps(text: string): readonly ExitStep[] {
  const token = gatewayTokenIn(text);
  if (token === null) return [];
  const context = { ...betweenHolders, keyPair: null, authorities: [trustAnchorOf(token)] };
  return [{ context, token: { id: token.id, isShown: false } }];
}
