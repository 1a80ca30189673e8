// Sends RAFT.RESTART to nodes.

import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { askNodeWithin, type Unanswered } from "../ask-node.ts";
import { addressArgument } from "../flags.ts";
import { failureIn, type SurveyedNode } from "./survey.ts";

/** More than the two runs of the executable in a node's check may take. */
const askTimeoutMs = 70_000;

/** `args` are those after the command's name. */
export class RestartCalls {
  readonly #login: Credentials | null;

  constructor(login: Credentials | null) {
    this.#login = login;
  }

  ask(address: string, args: readonly string[]): Promise<ReplyValue | Unanswered> {
    return askNodeWithin(askTimeoutMs, addressArgument(address), this.#login, ["RAFT.RESTART", ...args]);
  }

  /** Resolves to all failures, or to null. `succeeded` gets each reply that is no error. */
  async askAll(
    nodes: readonly SurveyedNode[],
    args: readonly string[],
    succeeded?: (node: SurveyedNode, reply: ReplyValue) => void,
  ): Promise<string | null> {
    const failures = await Promise.all(
      nodes.map(async (node) => {
        const reply = await this.ask(node.address, args);
        if (reply.kind === "unreachable" || reply.kind === "error") return [failureAt(node.address, reply)];
        succeeded?.(node, reply);
        return [];
      }),
    );
    return failures.flat().join("\nvlot restart: ") || null;
  }
}

/** For people. */
export function failureAt(address: string, reply: ReplyValue | Unanswered): string {
  return `${address}: ${failureIn(reply)?.replace(/^ERR /, "")}`;
}
