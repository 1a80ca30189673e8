// How the subcommands reach a cluster whose nodes may fail meanwhile: its known nodes, a connection to each that is in use, and which node
// to ask after a failure. calls/refusals.ts has the rule for error replies.

import { isTemporary, redirectionOf } from "../calls/refusals.ts";
import type { Address } from "../config/option.ts";
import { formatAddress, isSameAddress } from "../config/parse-value.ts";
import type { Credentials } from "../peer/hello.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { type NodeReport, otherAddresses, reportOf } from "./ask-node.ts";
import { type Lost, NodeConnection } from "./node-connection.ts";

/** Its connections stay open until `close`. */
export class ClusterClient {
  readonly login: Credentials | null;
  /** In the order in which they are tried. */
  readonly #nodes: Address[];
  readonly #connections = new Map<string, NodeConnection>();
  readonly #opened: (connection: NodeConnection) => void;

  /** `opened` may send the first commands of each new connection. */
  constructor(
    start: Address,
    login: Credentials | null,
    opened: (connection: NodeConnection) => void = () => undefined,
  ) {
    this.login = login;
    this.#nodes = [start];
    this.#opened = opened;
  }

  /** The node to ask, unless the caller knows a better one. */
  get address(): Address {
    return this.#nodes[0]!;
  }

  get nodeCount(): number {
    return this.#nodes.length;
  }

  /** Asks that node for its state, and learns the other members from the answer. */
  async meet(): Promise<NodeReport> {
    const report = await reportOf(this.address, this.login);
    for (const address of otherAddresses(report)) this.#learn(address);
    return report;
  }

  connectionTo(address: Address = this.address): NodeConnection {
    return this.#connections.getOrInsertComputed(formatAddress(address), () => {
      const connection = new NodeConnection(address, this.login);
      this.#opened(connection);
      return connection;
    });
  }

  /** Whether a command with this answer is worth sending again. A node that has lost its data belongs to no cluster, but others may. */
  mayRetry(answer: ReplyValue | Lost): boolean {
    if (answer.kind !== "error") return answer.kind === "lost";
    return isTemporary(answer.text) || (answer.text.startsWith("NOCLUSTER") && this.#nodes.length > 1);
  }

  /** The node to which `from` redirects with `error`, which is known from now on; null for any other error. */
  redirectionOf(error: string, from: Address): Address | null {
    const target = redirectionOf(error, from);
    if (target !== null) this.#learn(target);
    return target;
  }

  /** These are all known nodes from now on, in this order. There must be one. */
  replaceNodes(addresses: readonly Address[]): void {
    this.#nodes.length = 0;
    for (const address of addresses) this.#learn(address);
  }

  /** That known node is asked next. */
  prefer(address: Address): void {
    this.#nodes.unshift(...this.#take(address));
  }

  /** Closes the connection to that node, and asks all others before it. */
  avoid(address: Address = this.address): void {
    this.#connections.get(formatAddress(address))?.close();
    this.#connections.delete(formatAddress(address));
    this.#nodes.push(...this.#take(address));
  }

  /** The client can still be used. */
  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  #learn(address: Address): void {
    if (!this.#nodes.some((node) => isSameAddress(node, address))) this.#nodes.push(address);
  }

  #take(address: Address): readonly Address[] {
    const at = this.#nodes.findIndex((node) => isSameAddress(node, address));
    return at < 0 ? [] : this.#nodes.splice(at, 1);
  }
}
