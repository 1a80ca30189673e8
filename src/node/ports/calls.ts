// Sends commands on behalf of local commands: to this node's shard, to other nodes, or to another server.

import type { Address } from "../../config/option.ts";
import type { CallsPort, DelegatedQuery, SentElsewhere } from "../../engine/ports/calls-port.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { ClusterNodeOptions } from "../node-options.ts";
import { askLeader, type CallingNode, callNode, replyOf } from "../../calls/node-call.ts";
import { askAs, type CommandTaker, writeAs } from "../../engine/requests/own-call.ts";
import { type RemotePipeline, sendElsewhere } from "../../calls/remote-call.ts";
import type { Done } from "../../engine/requests/request.ts";
import type { MemberSource } from "./member-source.ts";

interface NodeCallsOptions extends CallingNode, Pick<ClusterNodeOptions, "outsideNetwork"> {
  readonly commands: CommandTable;
}

/** Only a member of a cluster may ask its leader. */
export class NodeCalls implements CallsPort {
  readonly #node: CommandTaker;
  readonly #source: MemberSource<"followerQueries" | "leader">;
  readonly #options: NodeCallsOptions;

  constructor(
    node: CommandTaker,
    source: MemberSource<"followerQueries" | "leader">,
    options: NodeCallsOptions,
  ) {
    this.#node = node;
    this.#source = source;
    this.#options = options;
  }

  answerQuery(query: DelegatedQuery, done: (encoded: string | null) => void): void {
    if (this.#source.member === null) done(null);
    else this.#source.wakeMember().followerQueries.answer(query, done);
  }

  write(args: readonly string[], done: Done): void {
    writeAs(this.#node, this.#options.commands, args, done);
  }

  ask(
    call: { readonly args: readonly string[]; readonly dbIndex: number },
    done: (answer: ReplyValue) => void,
  ): void {
    askAs(this.#node, this.#options.commands, call, done);
  }

  sendElsewhere(pipeline: RemotePipeline, done: (result: SentElsewhere) => void): void {
    const { clock, network, outsideNetwork = network } = this.#options;
    sendElsewhere({ clock, network: outsideNetwork }, pipeline, done);
  }

  askOther(address: Address, args: readonly string[], done: (answer: ReplyValue | null) => void): void {
    callNode(this.#options, { address, args }, (answer) => done(replyOf(answer)));
  }

  askLeader(args: readonly string[], done: Done): void {
    askLeader(this.#options, this.#source.wakeMember().leader, args, done);
  }
}
