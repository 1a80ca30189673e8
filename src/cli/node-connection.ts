// A connection of a subcommand to a node, for many commands; ask-node.ts has one for a single question.

import type { Address } from "../config/option.ts";
import { type NoReply, RespClient } from "../calls/resp-client.ts";
import { systemClock } from "../platform/system-clock.ts";
import type { Credentials } from "../peer/hello.ts";
import { defaultReplyLimits, type ReplyValue } from "../resp/reply-parser.ts";
import { commandNetwork } from "./encryption.ts";

/** There is no reply, and there will be none: the connection did not come about, or has ended. */
export interface Lost {
  readonly kind: "lost";
  readonly reason: string;
}

const connectTimeoutMs = 5000;
/** Enough for the DUMP of any value that can be restored. */
const maxReplyBytes = 513 * 1024 * 1024;

const reasons: Partial<Record<NoReply["cause"], string>> = {
  timeout: "the node does not answer",
  disconnect: "the node closed the connection",
};

/** `RespClient` with promises. */
export class NodeConnection {
  readonly #client: RespClient;

  /** Commands may be sent before it has connected and logged in. */
  constructor({ host, port }: Address, login: Credentials | null, network = commandNetwork) {
    this.#client = new RespClient({
      network,
      clock: systemClock,
      host,
      port,
      credentials: null,
      connectTimeoutMs,
      timeoutRestartsOn: [],
      replyLimits: { ...defaultReplyLimits, maxReplyBytes },
    });
    // Should it fail, so does what comes after it, and says why.
    if (login !== null) void this.ask(["AUTH", login.user, login.password], connectTimeoutMs);
  }

  /** Sends a command; replies come in order. The connection ends if a reply is missing `timeoutMs` after the last command. */
  ask(args: readonly string[], timeoutMs: number): Promise<ReplyValue | Lost> {
    return new Promise((resolve) =>
      this.#client.send(args, timeoutMs, (answer) =>
        resolve(
          answer.kind === "reply"
            ? answer.value
            : { kind: "lost", reason: reasons[answer.cause] ?? answer.reason },
        ),
      ),
    );
  }

  close(): void {
    this.#client.close();
  }
}

/** The error, or why there is no reply; null for any other reply. */
export function problemIn(answer: ReplyValue | Lost): string | null {
  if (answer.kind === "lost") return answer.reason;
  return answer.kind === "error" ? answer.text : null;
}
