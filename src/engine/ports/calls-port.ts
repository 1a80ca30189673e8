// Commands that a local command sends on: to its own shard, to other nodes, or to another server.

import type { Address } from "../../config/option.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";

/** A command with `queriedIndex` that a client has sent to another node. */
export interface DelegatedQuery {
  readonly args: readonly string[];
  readonly user: string;
  readonly protocol: 2 | 3;
}

export interface CallsPort {
  /** Runs the query on this node's own index. `done` gets the encoded reply, or null if this node is behind. */
  answerQuery(query: DelegatedQuery, done: (encoded: string | null) => void): void;
  /**
   * Gives the write `args` as this node, through the leader if that is another, for a command that cannot be forwarded. `done` gets
   * the error reply, or null when it has answered otherwise; without a leader at once.
   */
  write(args: readonly string[], done: (error: string | null) => void): void;
  /** Has a data command run where the data are, as this node. `done` gets its answer, an error where it could not run. */
  ask(
    call: { readonly args: readonly string[]; readonly dbIndex: number },
    done: (answer: ReplyValue) => void,
  ): void;
  /** Sends commands to another server, which may be silent for `timeoutMs`, and gives its answers. */
  sendElsewhere(
    sent: {
      readonly address: Address;
      readonly commands: readonly (readonly string[])[];
      readonly timeoutMs: number;
    },
    done: (result: SentElsewhere) => void,
  ): void;
  /** Sends a command to a node of another cluster or shard, as one of its own nodes would; null when no answer came. */
  askOther(
    address: { readonly host: string; readonly port: number },
    args: readonly string[],
    done: (answer: ReplyValue | null) => void,
  ): void;
  /** Sends the leader an administrative command as this node; `done` gets its error, or null when it has answered otherwise. */
  askLeader(args: readonly string[], done: (error: string | null) => void): void;
}

/** What became of commands for another server. */
export interface SentElsewhere {
  /** As far as they came. */
  readonly answers: readonly ReplyValue[];
  /** At what it has failed; null when all answers are there. Only time makes `connecting` fail: who is refused cannot write. */
  readonly problem: "connecting" | "writing" | "reading" | null;
}
