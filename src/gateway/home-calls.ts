// What a node would ask of its own replica, and a gateway asks the leader of its home shard, or of the shard that a client uses.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import type { CallOutcome } from "../engine/slots/call-outcome.ts";
import { textsIn } from "../engine/slots/encoded-replies.ts";
import type { LeaderRequest } from "../forwarding/link-calls.ts";
import { CopyCounts, type CopyCountsOptions, countedBy } from "../node/requests/copy-counts.ts";
import type { ShardLeaders } from "../node/requests/leader-questions.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { certainCopies } from "../shard-state/witnesses.ts";
import type { ClusterLinks } from "./cluster-links.ts";

export interface HomeCallsOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly links: Pick<
    ClusterLinks,
    "confirm" | "followedLinkTo" | "home" | "homeLink" | "linkTo" | "requests"
  >;
  readonly remoteShards: CopyCountsOptions["remoteShards"];
}

/** One for each gateway. */
export class HomeCalls implements ShardLeaders {
  readonly copies: CopyCounts;
  readonly #options: HomeCallsOptions;
  /** The callers of `catchUp` in this turn. */
  readonly #catchingUp: ((hasCaughtUp: boolean) => void)[] = [];
  /** Since when the home is known to have no leader, on the monotonic clock; Infinity while it has one. */
  #leaderlessSinceMs = -Infinity;

  constructor(options: HomeCallsOptions) {
    const { config, links } = options;
    this.#options = options;
    this.copies = new CopyCounts({
      ...options,
      homeId: () => links.home?.id ?? "",
      certainAtHome: () => certainCopies(links.home?.nodes.length ?? 0, links.home?.state?.witnessCount ?? 0),
      count: (client, shardId, { timeoutMs, wanted }, counted) => {
        const args = ["call", "wait", String(wanted), String(timeoutMs)];
        const question = {
          args,
          client: { dbIndex: client.dbIndex, user: client.userId },
          waitMs: config.get("leader-wait-timeout"),
        };
        return this.ask(shardId, question, countedBy(counted));
      },
    });
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, links } = this.#options;
    this.#leaderlessSinceMs =
      links.homeLink() === 0 ? Math.min(this.#leaderlessSinceMs, clock.monotonicMs()) : Infinity;
  }

  /** As `ClusterPort.catchUp`. Once the leader has been missing for a while, it returns false at once. */
  catchUp(done: (hasCaughtUp: boolean) => void): boolean {
    const { clock, config, links } = this.#options;
    const waitMs = config.get("election-timeout") / 2;
    this.tick();
    if (clock.monotonicMs() - this.#leaderlessSinceMs >= waitMs) return false;
    if (this.#catchingUp.push(done) > 1) return true;
    clock.endOfTurn(() => {
      const callers = this.#catchingUp.splice(0);
      links.requests.askLeader(
        {
          link: () => links.followedLinkTo(links.home?.id ?? ""),
          args: ["sync"],
          waitMs,
          limitsReply: true,
          confirm: links.confirm,
        },
        ({ kind }) => {
          for (const caller of callers) clock.endOfTurn(() => caller(kind === "done"));
        },
      );
    });
    return true;
  }

  /** As `ClusterPort.pushUsers`. */
  pushUsers(names: readonly string[], done: (isEverywhere: boolean) => void): void {
    const { config, links } = this.#options;
    const request = {
      link: links.homeLink,
      args: ["push-users", ...names],
      waitMs: config.get("leader-wait-timeout"),
    };
    links.requests.askLeader(request, ({ kind, reply }) =>
      done(kind === "done" && textsIn(reply)[0] === "1"),
    );
  }

  /** As in `ShardLeaders`. A build that does not know the question replies with an error. */
  ask(
    shardId: ShardId,
    question: Omit<LeaderRequest, "link">,
    done: (outcome: CallOutcome) => void,
  ): () => void {
    const { links } = this.#options;
    return links.requests.askLeader({ ...question, link: () => links.linkTo(shardId) }, done);
  }
}
