// Commands that a local command sends on: to its own shard, to other nodes, or to another server.

import type { Address } from "../../config/option.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";

/** A command with `queriedIndex` that a client has sent to another node. */
export interface DelegatedQuery {
  readonly args: readonly string[];
  readonly dbIndex: number;
  readonly user: string;
  readonly protocol: 2 | 3;
}

export interface CallsPort {
  /** Runs the query on this node's own index. `done` gets the encoded reply, or null if this node is behind. */
  answerQuery(query: DelegatedQuery, done: (encoded: string | null) => void): void;
  /**
   * Runs the write `args` as this node, through the leader if that is another node, for a command that cannot be forwarded. `done` gets the
   * error reply, or null for any other reply. Without a leader it is called at once.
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
  /** The replies that have arrived. */
  readonly answers: readonly ReplyValue[];
  /** The stage that has failed; null if all replies have arrived. `connecting` means a timeout; a refused connection counts as `writing`. */
  readonly problem: "connecting" | "writing" | "reading" | null;
}
