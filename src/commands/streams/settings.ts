// RAFT.STREAMSETTINGS: the leader puts its options for streams into the replicated state.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { redis8Level } from "../../base/version.ts";
import {
  type StreamSettings,
  streamSettingsOf,
  streamSettingValues,
} from "../../values/stream/stream-settings.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";

export const streamSettingsCommand = dataCommand({
  name: "raft.streamsettings",
  summary: "Sets the options under which all nodes apply commands to streams.",
  since: "0.1.0",
  group: "raft",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  level: redis8Level,
  syntax: "node-max-entries:int node-max-bytes:int idmp-duration:int idmp-maxsize:int",
  run({ keyspace, reply }, args) {
    const settings = streamSettingsOf(args.slice(1).map((text) => parseSafeInteger(text) ?? -1));
    if (settings === null) return reply.error(errors.syntax);
    keyspace.streamSettings = settings;
    reply.ok();
  },
});

/** The write that sets `settings`. */
export function streamSettingsArgs(settings: StreamSettings): readonly string[] {
  return [streamSettingsCommand.name, ...streamSettingValues(settings).map(String)];
}

export const streamSettingsCommands: readonly Command[] = [streamSettingsCommand];
