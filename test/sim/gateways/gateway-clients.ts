// The connections of an application that never retries or reconnects. An error reply, an unknown outcome or a closed connection
// fails the history.

import { workErrors } from "../../../src/resp/work-errors.ts";
import type { Random } from "../../../src/base/random.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import type { Step } from "../../workload/step.ts";
import type { LastingConnections } from "../workload/checked-load.ts";
import type { Ending } from "../workload/load-session.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import type { GatewayWorld } from "./gateway-world.ts";

/** One Redis gives these to the load too: a script that is not loaded yet, a group that does not exist yet or exists already. */
const errorsOfTheLoad = /^(NOSCRIPT|NOGROUP|BUSYGROUP) /;

export class GatewayClients implements LastingConnections {
  readonly #world: GatewayWorld;
  readonly #random: Random;
  readonly #clients: VirtualClient[] = [];

  constructor(world: GatewayWorld, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** To any gateway by default. */
  connect(target = this.#anyGateway()): VirtualClient {
    const client = this.#world.whole.connect(target);
    this.#clients.push(client);
    return client;
  }

  ended({ args }: Step, ending: Ending): void {
    const isAnswered = ending.kind === "answered";
    if (isAnswered && ending.reply.kind !== "error") return;
    const text = isAnswered ? textOf(ending.reply) : ending.text;
    // By design, a read is not sent to a third node.
    if (text.slice(1) === workErrors.readGivenUp) return;
    if (!errorsOfTheLoad.test(text.slice(1))) throw noticed(args, text);
  }

  call(args: readonly string[]): ReplyValue {
    const client = this.#clients[this.#random.below(this.#clients.length)]!;
    const replies: (ReplyValue | null)[] = [];
    client.send(args, (reply) => replies.push(reply));
    this.#world.whole.runUntil(`${client.target} answers ${args.join(" ")}`, () => replies.length > 0);
    const [reply = null] = replies;
    if (reply === null) throw noticed(args, "");
    if (reply.kind === "error" && !errorsOfTheLoad.test(reply.text)) throw noticed(args, textOf(reply));
    return reply;
  }

  checkOpen(): void {
    const closed = this.#clients.find(({ isOver }) => isOver);
    if (closed !== undefined) throw new Error(`${closed.target} has closed the connection of ${closed.host}`);
  }

  #anyGateway(): string {
    const { gateways } = this.#world;
    return gateways[this.#random.below(gateways.length)]!.name;
  }
}

/** Sends a command that must succeed. */
export function sendChecked(client: VirtualClient, args: readonly string[], done?: () => void): void {
  client.send(args, (reply) => {
    if (reply === null || reply.kind === "error") throw noticed(args, reply === null ? "" : textOf(reply));
    done?.();
  });
}

function noticed(args: readonly string[], error: string): Error {
  return new Error(`a client of a gateway got ${error || "a closed connection"} for ${args.join(" ")}`);
}
