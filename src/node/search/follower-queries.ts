// A leader whose index is not complete has a follower answer the query, by RAFT.QUERY. The follower first catches up with the leader, as for
// its own clients' reads, and declines unless it can answer at once.

import { byteStringOf, bytesOf } from "../../base/byte-strings.ts";
import type { DelegatedQuery } from "../../engine/ports/calls-port.ts";
import type { CommandTable } from "../../engine/table.ts";
import { queryArgs } from "../../commands/search/delegation.ts";
import { OwnCall } from "../../engine/requests/own-call.ts";
import { type NodeId, noNode } from "../../raft/types.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { ConnectionPool } from "../../calls/connection-pool.ts";
import { type CallingNode, callNode, replyOf } from "../../calls/node-call.ts";
import { callerOf, Request } from "../../engine/requests/request.ts";
import { userIdUnder } from "../../engine/permissions/user-id.ts";

export interface FollowerQueriesOptions extends CallingNode {
  readonly commands: CommandTable;
  readonly clusterId: string;
  readonly member: Pick<
    ClusterMember,
    "catchUp" | "indexing" | "isLoading" | "isStopped" | "memberOf" | "raft" | "replica" | "rules"
  >;
}

/** Idle connections are closed after at most this time. */
const idleMs = 5000;

/** One for each member. */
export class FollowerQueries {
  readonly #options: FollowerQueriesOptions;
  readonly #pool = new ConnectionPool();
  #isClosingSoon = false;
  /** The follower that has answered the last query. It is asked first. */
  #lastHelperId: NodeId = noNode;

  constructor(options: FollowerQueriesOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#pool.close();
  }

  /** As `OpenQueriesOptions.askFollowers`. */
  ask({ args, dbIndex, requester }: Request, done: (encoded: Uint8Array | null) => void): boolean {
    const { clock, clusterId, member } = this.#options;
    const { raft } = member;
    if (raft.role !== "leader" || !member.rules.delegatesQueries) return false;
    const nowMs = clock.monotonicMs();
    const ids = raft
      .peers()
      .filter(
        ({ heardMs, state }) => state === "replicate" && nowMs - heardMs <= 3 * raft.heartbeatIntervalMs,
      )
      .map(({ id }) => id)
      .toSorted((one, other) => Number(other === this.#lastHelperId) - Number(one === this.#lastHelperId));
    if (ids.length === 0) return false;
    this.#askEach(
      ids,
      queryArgs(clusterId, {
        args,
        dbIndex: member.rules.indexesAllDatabases ? dbIndex : 0,
        user: userIdUnder(member.rules, requester.userId),
        protocol: requester.reply.protocol,
      }),
      done,
    );
    return true;
  }

  /** As `CallsPort.answerQuery`. */
  answer({ args, dbIndex, protocol, user }: DelegatedQuery, done: (encoded: string | null) => void): void {
    const { clock, commands, member } = this.#options;
    const found = commands.lookup(args);
    const command = found.kind === "command" && found.command.scope === "data" ? found.command : null;
    if (command?.queriedIndex === undefined) return done(null);
    const requester = new OwnCall((encoded, _request, isFromHere) =>
      done(isFromHere ? byteStringOf(encoded!) : null),
    );
    const request = new Request(requester, command, args, dbIndex, false);
    requester.userId = user;
    requester.reply.protocol = protocol;
    if (command.runsOthers === true) request.caller = callerOf(user, request, false);
    const canAnswer = (): boolean =>
      !member.isLoading &&
      !member.indexing.isBehindFor(request) &&
      !member.replica.stateMachine.isLocked(request);
    const caughtUp = (hasCaughtUp: boolean): void => {
      if (!hasCaughtUp || !canAnswer()) return done(null);
      requester.open.put(request, "reads");
      if (member.replica.reads.queries.begin(request, clock.wallMs())) requester.answered(request);
    };
    if (!canAnswer() || !member.catchUp.wait(caughtUp)) done(null);
  }

  #askEach(
    [id, ...others]: readonly NodeId[],
    args: readonly string[],
    done: (encoded: Uint8Array | null) => void,
  ): void {
    const { clock, member } = this.#options;
    const address = id === undefined ? undefined : member.memberOf(id);
    if (address === undefined) return clock.endOfTurn(() => done(null));
    callNode(this.#options, { address, args, pool: this.#pool }, (answer) => {
      const reply = replyOf(answer);
      if (member.isStopped) return;
      this.#closeSoon();
      if (reply?.kind !== "bulk") return this.#askEach(others, args, done);
      this.#lastHelperId = id!;
      done(bytesOf(reply.text));
    });
  }

  #closeSoon(): void {
    if (this.#isClosingSoon) return;
    this.#isClosingSoon = true;
    this.#options.clock.after(idleMs, () => {
      this.#isClosingSoon = false;
      this.#pool.close();
    });
  }
}
