// A leader writes its own values of the `ts-*` options to the log whenever the replicated ones differ (engine/series-options.ts).

import { settingsArgs, settingsCommand } from "../commands/server/settings.ts";
import type { Config } from "../config/config.ts";
import { timeSeriesOptions } from "../config/time-series-options.ts";
import { leaderSettingOf } from "../engine/series-options.ts";
import type { EvictionOptions } from "./eviction.ts";
import { OwnCall } from "./requests/own-call.ts";
import { Request } from "./requests/request.ts";

/** Names and texts of settings. */
type Pairs = readonly (readonly [name: string, text: string])[];

export class LeaderSeriesOptions {
  readonly #member: EvictionOptions["member"];
  #configured: Pairs;
  /** The newest values that are proposed but not yet applied; null if there are none. */
  #proposed: Pairs | null = null;
  /** The applied index at which the replicated values were last found equal to `#configured`, so that not every write compares them. */
  #equalAtIndex = -1;

  constructor({ config, member }: Pick<EvictionOptions, "config" | "member">) {
    this.#member = member;
    this.#configured = configuredPairs(config);
    for (const { name } of timeSeriesOptions) {
      config.onChange(name, () => {
        this.#configured = configuredPairs(config);
        this.#equalAtIndex = -1;
      });
    }
  }

  /** To be called before a write enters the log, and when entries have been applied. */
  replicate(): void {
    const member = this.#member;
    const pairs = this.#configured;
    if (this.#proposed === pairs || (this.#proposed === null && this.#isReplicated)) return;
    if (member.disposition === "serve" && member.rules.replicatesSeriesOptions) this.#propose(pairs);
  }

  get #isReplicated(): boolean {
    const { appliedIndex, keyspace } = this.#member.replica.stateMachine;
    if (appliedIndex === this.#equalAtIndex) return true;
    const { settings } = keyspace;
    for (const pair of this.#configured) if ((settings.get(pair[0]) ?? "") !== pair[1]) return false;
    this.#equalAtIndex = appliedIndex;
    return true;
  }

  #propose(pairs: Pairs): void {
    const call = new OwnCall(() => {
      if (this.#proposed === pairs) this.#proposed = null;
    });
    const request = new Request(call, settingsCommand, settingsArgs(pairs.flat()), 0, true);
    if (this.#member.replica.submitWrite(request)) this.#proposed = pairs;
  }
}

function configuredPairs(config: Config): Pairs {
  return timeSeriesOptions.map((row) => {
    const text = config.ownText(row.name);
    return [leaderSettingOf(row.name), text === row.default ? "" : text];
  });
}
