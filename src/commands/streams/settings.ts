// RAFT.STREAMSETTINGS: the leader puts its options for streams into the replicated state.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import {
  type StreamSettings,
  streamSettingsOf,
  streamSettingValues,
} from "../../values/stream/stream-settings.ts";
import { errors } from "../../resp/errors.ts";
import type { Command, DataCommand } from "../../engine/command.ts";

export const streamSettingsCommand: DataCommand = {
  name: "raft.streamsettings",
  scope: "data",
  summary: "Sets the options under which all nodes apply commands to streams.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(1)",
  arity: 5,
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  level: redis8Level,
  keySpecs: [],
  arguments: [
    { name: "node-max-entries", type: "integer" },
    { name: "node-max-bytes", type: "integer" },
    { name: "idmp-duration", type: "integer" },
    { name: "idmp-maxsize", type: "integer" },
  ],
  run({ keyspace, reply }, args) {
    const settings = streamSettingsOf(args.slice(1).map((text) => parseSafeInteger(text) ?? -1));
    if (settings === null) return reply.error(errors.syntax);
    keyspace.streamSettings = settings;
    reply.ok();
  },
};

/** The write that sets `settings`. */
export function streamSettingsArgs(settings: StreamSettings): readonly string[] {
  return [streamSettingsCommand.name, ...streamSettingValues(settings).map(String)];
}

export const streamSettingsCommands: readonly Command[] = [streamSettingsCommand];
