// Asks nodes as one user, so that the permissions of Redis decide what a console shows and does. This node is asked without a network: it
// answers even when it cannot be reached over the network.

import { byteStringOf } from "../../base/byte-strings.ts";
import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { callRemote } from "../../calls/remote-call.ts";
import type { Network } from "../../peer/connection.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";

/** There is no reply. */
export interface Unreachable {
  readonly kind: "unreachable";
  readonly reason: string;
  /** The command was sent, so it may have been executed. */
  readonly isSent: boolean;
}

export interface NodeCallsOptions {
  readonly clock: Clock;
  /** The network for connections to the other nodes. */
  readonly network: Network;
  /** A network that connects to this node, whatever address it is given. */
  readonly within: Network;
  /** Where the others reach this node. */
  readonly here: () => Address;
  readonly credentials: Credentials;
}

/** The default timeout, for a person who is waiting at the page. */
const pollMsMax = 1500;

/** The calls of the console to this node and to others. */
export class NodeCalls {
  readonly #options: NodeCallsOptions;

  constructor(options: NodeCallsOptions) {
    this.#options = options;
  }

  get user(): string {
    return this.#options.credentials.user;
  }

  get here(): Address {
    return this.#options.here();
  }

  /** Sends one command to one node. Other `credentials` are for a node that is not a member yet, and so lacks the cluster's users. */
  ask(
    address: Address,
    args: readonly string[],
    { timeoutMs = pollMsMax, credentials = this.#options.credentials } = {},
  ): Promise<ReplyValue | Unreachable> {
    const { clock, within, here } = this.#options;
    const network = formatAddress(address) === formatAddress(here()) ? within : this.#options.network;
    return new Promise((resolve) => {
      // Always with a login: otherwise the certificate of this node could determine the user.
      callRemote({ network, clock, ...address, credentials, args, timeoutMs }, (answer) =>
        resolve(
          answer.kind === "reply"
            ? answer.value
            : { kind: "unreachable", reason: answer.reason, isSent: answer.kind === "lost" },
        ),
      );
    });
  }
}

/** What a person has typed, as clients of Redis send it. */
export function typedText(text: string): string {
  return byteStringOf(Buffer.from(text, "utf8"));
}
