// A leader writes its options for streams to the log whenever the replicated ones differ.

import { streamSettingsArgs, streamSettingsCommand } from "../commands/streams/settings.ts";
import type { Config } from "../config/config.ts";
import {
  areSameStreamSettings,
  nodeBytesCeiling,
  type StreamSettings,
} from "../values/stream/stream-settings.ts";
import type { EvictionOptions } from "./eviction.ts";
import { OwnCall } from "./requests/own-call.ts";
import { Request } from "./requests/request.ts";

const optionNames = [
  "stream-node-max-entries",
  "stream-node-max-bytes",
  "stream-idmp-duration",
  "stream-idmp-maxsize",
] as const;

export class LeaderStreamSettings {
  readonly #options: Pick<EvictionOptions, "config" | "member">;
  #configured: StreamSettings;
  /** The newest settings that are proposed but not yet applied; null if there are none. */
  #proposed: StreamSettings | null = null;

  constructor(options: Pick<EvictionOptions, "config" | "member">) {
    const { config } = options;
    this.#options = options;
    this.#configured = configuredSettings(config);
    for (const name of optionNames) {
      config.onChange(name, () => {
        this.#configured = configuredSettings(config);
      });
    }
  }

  /** To be called before a write enters the log, and when entries have been applied. */
  replicate(): void {
    const { member } = this.#options;
    const settings = this.#configured;
    const replicated = this.#proposed ?? member.replica.stateMachine.keyspace.streamSettings;
    if (areSameStreamSettings(settings, replicated)) return;
    if (member.disposition === "serve" && member.rules.replicatesStreamSettings) this.#propose(settings);
  }

  #propose(settings: StreamSettings): void {
    const { member } = this.#options;
    const call = new OwnCall(() => {
      if (this.#proposed === settings) this.#proposed = null;
    });
    const request = new Request(call, streamSettingsCommand, streamSettingsArgs(settings), 0, true);
    if (member.replica.submitWrite(request)) this.#proposed = settings;
  }
}

function configuredSettings(config: Config): StreamSettings {
  return {
    nodeEntriesMax: Math.min(config.get("stream-node-max-entries"), Number.MAX_SAFE_INTEGER),
    nodeBytesMax: Math.min(config.get("stream-node-max-bytes") || Infinity, nodeBytesCeiling),
    idempotencySeconds: config.get("stream-idmp-duration"),
    idempotencyRecordsMax: config.get("stream-idmp-maxsize"),
  };
}
