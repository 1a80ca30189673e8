// CLIENT UNBLOCK for a command that waits at the leader.

import { asBytes } from "../../base/byte-range.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { unblockCommand, type Unblocking } from "../../commands/waiting/unblock.ts";
import type { ProxyResponse } from "../../peer/proxy-codec.ts";
import type { NodeId } from "../../raft/types.ts";
import type { OriginClient } from "./origin-clients.ts";
import type { ProxyOriginOptions } from "./proxy-origin.ts";

type Done = (hasWaited: boolean) => void;

export class ForwardedUnblocks {
  readonly #send: ProxyOriginOptions["send"];
  /** By request id. */
  readonly #open = new Map<number, { readonly leader: NodeId; readonly done: Done }>();

  constructor(send: ProxyOriginOptions["send"]) {
    this.#send = send;
  }

  /** `done` is told whether the client's command has waited. */
  send({ clientId, leader }: OriginClient, requestId: number, how: Unblocking, done: Done): void {
    const isSent = this.#send(leader, {
      kind: "request",
      requestId,
      clientId,
      term: 0,
      dbIndex: 0,
      protocol: 2,
      noTouch: false,
      user: "",
      // The leader knows the id of the blocked command.
      args: [unblockCommand.name, "0", how],
    });
    if (isSent) this.#open.set(requestId, { leader, done });
    else done(false);
  }

  /** Ignores the response to any other request. */
  receive(response: ProxyResponse): void {
    const open = this.#open.get(response.requestId);
    if (open === undefined) return;
    this.#open.delete(response.requestId);
    open.done(response.kind === "reply" && byteStringOf(asBytes(response.bytes)) === ":1\r\n");
  }

  linkLost(leader: NodeId): void {
    for (const [requestId, open] of [...this.#open]) {
      if (open.leader !== leader) continue;
      this.#open.delete(requestId);
      open.done(false);
    }
  }
}
