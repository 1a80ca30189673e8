// Some options decide the results of logged commands, so all replicas need the same values. A leader writes its own values to the log
// whenever the replicated ones differ.

import type { LevelRules } from "../../base/level-rules.ts";
import { limitsArgs, limitsCommand } from "../../commands/server/limits.ts";
import { settingsArgs, settingsCommand } from "../../commands/server/settings.ts";
import { streamSettingsArgs, streamSettingsCommand } from "../../commands/streams/settings.ts";
import type { Config } from "../../config/config.ts";
import type { OptionName } from "../../config/options.ts";
import { timeSeriesOptions } from "../../config/time-series-options.ts";
import type { DataCommand } from "../../engine/command.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import { leaderSettingOf } from "../../engine/series-options.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { areSameLimits, type Limits } from "../../keyspace/limits.ts";
import {
  areSameStreamSettings,
  nodeBytesCeiling,
  type StreamSettings,
} from "../../values/stream/stream-settings.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import type { EvictionOptions } from "./eviction.ts";

/** Options that one command writes to the log together. */
interface OptionGroup<Values> {
  readonly names: readonly OptionName[];
  /** The feature level that has `command`. */
  readonly rule: keyof LevelRules;
  readonly command: DataCommand;
  configured(config: Config): Values;
  areReplicated(values: Values, keyspace: Keyspace): boolean;
  /** Is another value whenever the replicated options may have changed. */
  versionIn(stateMachine: StateMachine): unknown;
  argsOf(values: Values): readonly string[];
}

export const limitOptions: OptionGroup<Limits> = {
  names: ["maxmemory", "maxmemory-policy", "script-max-steps"],
  rule: "replicatesLimits",
  command: limitsCommand,
  configured(config) {
    const memoryBytes = Math.min(config.get("maxmemory"), Number.MAX_SAFE_INTEGER);
    const policy = memoryBytes === 0 ? "noeviction" : config.get("maxmemory-policy");
    const scope = policy.startsWith("volatile") ? "volatile" : "all";
    const evicts = policy === "noeviction" ? "none" : scope;
    return { memoryBytes, evicts, scriptSteps: config.get("script-max-steps") };
  },
  areReplicated: (values, { limits }) => areSameLimits(values, limits),
  versionIn: ({ keyspace }) => keyspace.limits,
  argsOf: limitsArgs,
};

export const streamOptions: OptionGroup<StreamSettings> = {
  names: ["stream-node-max-entries", "stream-node-max-bytes", "stream-idmp-duration", "stream-idmp-maxsize"],
  rule: "replicatesStreamSettings",
  command: streamSettingsCommand,
  configured: (config) => ({
    nodeEntriesMax: Math.min(config.get("stream-node-max-entries"), Number.MAX_SAFE_INTEGER),
    nodeBytesMax: Math.min(config.get("stream-node-max-bytes") || Infinity, nodeBytesCeiling),
    idempotencySeconds: config.get("stream-idmp-duration"),
    idempotencyRecordsMax: config.get("stream-idmp-maxsize"),
  }),
  areReplicated: (values, { streamSettings }) => areSameStreamSettings(values, streamSettings),
  versionIn: ({ keyspace }) => keyspace.streamSettings,
  argsOf: streamSettingsArgs,
};

/** The values are the settings that engine/series-options.ts reads. */
export const seriesOptions: OptionGroup<readonly (readonly [name: string, text: string])[]> = {
  names: timeSeriesOptions.map(({ name }) => name),
  rule: "replicatesSeriesOptions",
  command: settingsCommand,
  configured: (config) =>
    timeSeriesOptions.map((row) => {
      const text = config.ownText(row.name);
      return [leaderSettingOf(row.name), text === row.default ? "" : text];
    }),
  areReplicated: (pairs, { settings }) => pairs.every((pair) => (settings.get(pair[0]) ?? "") === pair[1]),
  versionIn: ({ settingsRevision }) => settingsRevision,
  argsOf: (pairs) => settingsArgs(pairs.flat()),
};

/** One group of options on one member. */
export class LeaderOptions<Values> {
  configured: Values;
  readonly #group: OptionGroup<Values>;
  readonly #member: EvictionOptions["member"];
  /** The newest values that are proposed but not yet applied; null if there are none. */
  #proposed: Values | null = null;
  /** The version of the replicated values that was last found equal to `configured`, so that not every write compares them. */
  #equalVersion: unknown = null;

  constructor(group: OptionGroup<Values>, { config, member }: Pick<EvictionOptions, "config" | "member">) {
    this.#group = group;
    this.#member = member;
    this.configured = group.configured(config);
    for (const name of group.names) {
      config.onChange(name, () => {
        const values = group.configured(config);
        if (group.argsOf(values).join() === group.argsOf(this.configured).join()) return;
        this.configured = values;
        this.#equalVersion = null;
      });
    }
  }

  /** To be called before a write enters the log, and when entries have been applied. */
  replicate(): void {
    const member = this.#member;
    const { stateMachine } = member.replica;
    const version = this.#group.versionIn(stateMachine);
    if (version === this.#equalVersion || this.#proposed === this.configured) return;
    if (this.#proposed === null && this.#group.areReplicated(this.configured, stateMachine.keyspace))
      this.#equalVersion = version;
    else if (member.disposition === "serve" && member.rules[this.#group.rule]) this.#propose(this.configured);
  }

  #propose(values: Values): void {
    const request = ownWrite(this.#group.command, this.#group.argsOf(values), () => {
      if (this.#proposed === values) this.#proposed = null;
    });
    if (this.#member.replica.submitWrite(request)) this.#proposed = values;
  }
}
