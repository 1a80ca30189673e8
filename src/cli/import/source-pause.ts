// `--pause-source`: holds back the writes on all masters of the source while the cluster is promoted, and for a day afterwards.

import type { Timer } from "../../base/clock.ts";
import { itemsOf } from "../../health/reply-values.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { FollowError, RedisSourceError } from "./import-errors.ts";
import { shownAddress } from "./redis-address.ts";
import type { SourceClient } from "./source-client.ts";

/** If this process dies, the source continues by itself. */
const pauseMs = 10_000;
const renewalMs = 2000;
/** The pause after the promotion, so that no late client writes to the abandoned source. */
const lastPauseMs = 24 * 3_600_000;

/**
 * Throws FollowError if a Sentinel monitors `master`. Its PUBLISH would be held back, and its PINGs behind that: it would promote a
 * replica, which takes writes that are never imported. With `isForced` a server that does not tell passes.
 */
export async function refuseSentinel(master: SourceClient, isForced: boolean): Promise<void> {
  const [subscribers, clients] = await master.attempt([
    ["PUBSUB", "NUMSUB", "__sentinel__:hello"],
    ["CLIENT", "LIST"],
  ]);
  const [, count] = itemsOf(subscribers);
  const list = clients?.kind === "bulk" ? clients.text : null;
  const shown = shownAddress(master.source);
  if ((count?.kind === "integer" && count.value > 0) || / name=sentinel-\w+-(cmd|pubsub) /.test(list ?? ""))
    throw new FollowError(
      `Sentinel monitors ${shown} and would answer a pause with a failover, after which writes are lost. Run SENTINEL REMOVE <name> on every Sentinel first, or stop the clients and leave out --pause-source`,
    );
  if (count === undefined && list === null && !isForced)
    throw new FollowError(
      `${shown} refuses PUBSUB NUMSUB and CLIENT LIST, so it is unknown whether Sentinel monitors it and would answer a pause with a failover. Permit one of them, or add --force if there is no Sentinel`,
    );
}

/** A short pause that is renewed, so that it ends with this process. */
export class SourcePause {
  readonly #masters: readonly SourceClient[];
  #renewal: Timer | null = null;
  /** Until then all masters are known to be paused. */
  #heldUntilMs = Infinity;
  #hasLapsed = false;

  constructor(masters: readonly SourceClient[]) {
    this.#masters = masters;
  }

  /** Pauses until `release` or `keep`. Throws RedisSourceError. */
  async hold(): Promise<void> {
    const renew = (): void => {
      this.#renewal = systemClock.after(renewalMs, renew);
      // A failure shows in `confirm`, if the pause ends because of it.
      this.#pause(pauseMs).catch(ignoreSourceError);
    };
    this.#renewal = systemClock.after(renewalMs, renew);
    await this.#pause(pauseMs);
  }

  /** Throws FollowError or RedisSourceError unless the masters were paused all the time since `hold`. */
  async confirm(): Promise<void> {
    await this.#pause(pauseMs);
    if (this.#hasLapsed) throw new FollowError("the pause of the source was interrupted: try again");
  }

  /** Pauses writes for a day. Returns the message for the operator. */
  async keep(): Promise<string> {
    this.#renewal?.cancel();
    const shown = this.#masters.map(({ source }) => shownAddress(source)).join(", ");
    try {
      await this.#pause(lastPauseMs);
      return `Writes are paused for a day on ${shown}. CLIENT UNPAUSE there ends the pause.`;
    } catch (error) {
      if (!(error instanceof RedisSourceError)) throw error;
      return `WARNING: the source may accept writes again in ${pauseMs / 1000} seconds: ${error.message}`;
    }
  }

  /** Ends the pause. On a master that is not reached it ends by itself. */
  async release(): Promise<void> {
    this.#renewal?.cancel();
    await Promise.all(
      this.#masters.map((master) => master.attempt([["CLIENT", "UNPAUSE"]]).catch(ignoreSourceError)),
    );
  }

  async #pause(durationMs: number): Promise<void> {
    const sentMs = systemClock.monotonicMs();
    const args = ["CLIENT", "PAUSE", String(durationMs), "WRITE"];
    await Promise.all(
      this.#masters.map(async (master) => {
        const [reply] = await master.attempt([args]);
        if (reply?.kind === "error") throw master.refusal(args.join(" "), reply.text);
      }),
    );
    if (systemClock.monotonicMs() > this.#heldUntilMs) this.#hasLapsed = true;
    this.#heldUntilMs = sentMs + durationMs;
  }
}

function ignoreSourceError(error: unknown): void {
  if (!(error instanceof RedisSourceError)) throw error;
}
