// What a node would ask of its own replica, and a gateway asks the leader of its home shard.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import type { ClientPort } from "../engine/ports/client-port.ts";
import { integerIn, textsIn } from "../engine/slots/encoded-replies.ts";
import { certainCopies } from "../shard-state/witnesses.ts";
import type { ClusterLinks } from "./cluster-links.ts";

export interface HomeCallsOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly links: Pick<ClusterLinks, "home" | "homeLink" | "requests">;
}

/** One for each gateway. */
export class HomeCalls {
  readonly #options: HomeCallsOptions;
  /** The callers of `catchUp` in this turn. */
  readonly #catchingUp: ((hasCaughtUp: boolean) => void)[] = [];
  /** When the home last had a leader, on the monotonic clock. */
  #ledMs = -Infinity;
  /** By client, what ends its WAIT; with `answers`, it gets a reply. */
  readonly #waits = new Map<object, (answers: boolean) => void>();

  constructor(options: HomeCallsOptions) {
    this.#options = options;
  }

  /** As `ClusterPort.catchUp`. Once the leader has been missing for a while, it returns false at once. */
  catchUp(done: (hasCaughtUp: boolean) => void): boolean {
    const { clock, config, links } = this.#options;
    const waitMs = config.get("election-timeout") / 2;
    if (links.homeLink() !== 0) this.#ledMs = clock.monotonicMs();
    else if (clock.monotonicMs() - this.#ledMs >= waitMs) return false;
    if (this.#catchingUp.push(done) > 1) return true;
    clock.endOfTurn(() => {
      const callers = this.#catchingUp.splice(0);
      links.requests.askLeader(
        { link: links.homeLink, args: ["sync"], waitMs, limitsReply: true },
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

  /** As `ClusterPort.waitForCopies`. If the leader does not tell the number, it is that of a majority. */
  waitForCopies(client: ClientPort, wanted: number, timeoutMs: number, done: (count: number) => void): void {
    const { config, links } = this.#options;
    const certain = certainCopies(links.home?.nodes.length ?? 0, links.home?.state?.witnessCount ?? 0);
    const args = ["call", "wait", String(wanted), String(timeoutMs)];
    const request = { link: links.homeLink, args, client, waitMs: config.get("leader-wait-timeout") };
    const cancel = links.requests.askLeader(request, ({ kind, reply }) => {
      this.#waits.delete(client);
      done(kind === "done" ? integerIn(reply) : certain);
    });
    this.#waits.set(client, (answers) => {
      this.#waits.delete(client);
      cancel();
      if (answers) done(certain);
    });
  }

  /** Answers the client's WAIT now; false if it has none. */
  endWait(client: object): boolean {
    const end = this.#waits.get(client);
    end?.(true);
    return end !== undefined;
  }

  /** The client has gone. */
  forget(client: object): void {
    this.#waits.get(client)?.(false);
  }
}
