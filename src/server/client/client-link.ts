// How a client is connected, which decides the addresses of nodes that it is shown.

import type { ClientLink } from "../../shard-state/client-address.ts";
import type { Client } from "./client.ts";
import { toolClientName } from "../../base/tool-client-name.ts";

/** Follows the client's name, by which vlot's own tools ask for the addresses that nodes use. */
export class LinkOfClient implements ClientLink {
  readonly #client: Pick<Client, "address" | "encryption" | "name">;

  constructor(client: Pick<Client, "address" | "encryption" | "name">) {
    this.#client = client;
  }

  get isEncrypted(): boolean {
    // A token works on any port, so its connections are given the plain ones.
    return this.#client.encryption !== null && this.#client.encryption.tokenId === undefined;
  }

  get ipVersion(): 4 | 6 | undefined {
    const { address, name } = this.#client;
    if (name === toolClientName) return undefined;
    return address.startsWith("[") ? 6 : 4;
  }
}
