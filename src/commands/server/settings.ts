// Cluster-wide options (`scope` in config/option.ts): a change on one node applies to all. It goes through the log as one write,
// and enters the configuration of each node between the same two commands. So every node publishes the same keyspace notifications
// and applies the same limits, whichever node leads.
//
// A node without a cluster, or in a cluster with a build that is too old for this, keeps such an option locally like any other.

import { rulesAt } from "../../base/level-rules.ts";
import { sharedSettingsLevel } from "../../base/version.ts";
import type { NameStyle, PlannedSet } from "../../config/config.ts";
import { requiresToken } from "../../config/link-security.ts";
import { findOption, type NamedRow } from "../../config/options.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import { type Command, dataCommand, type Forwarded } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { nodePasswordCommand, setDefaultPassword } from "./default-password.ts";
import { logSetSecrets } from "./secret-options.ts";
import { outcomeLater } from "../outcome-later.ts";
import type { ShardsPort } from "../../engine/ports/shards-port.ts";

/**
 * `RAFT.SETTINGS SET { name text } …` and `RAFT.SETTINGS RESET name …`, the names and texts being those of the option table.
 * `INHERIT` is `SET` for a shard without slots, and only of the options that it has not set.
 */
export const settingsCommand = dataCommand({
  name: "raft.settings",
  summary: "Internal: sets or resets cluster-wide settings.",
  since: "0.1.0",
  group: "raft",
  complexity: "O(N) with N options",
  flags: ["write", "noscript", "no_multi"],
  effects: "none",
  internal: true,
  level: sharedSettingsLevel,
  isForAnyNode: true,
  isAwaitedHere: true,
  syntax: "operation=<SET <data=<name text>...> | RESET name...>",
  run(context, args) {
    const { reply, keyspace } = context;
    const { settings } = keyspace;
    const isInherited = args[1] === "INHERIT" && keyspace.rules.inheritsOptions;
    const isSet = args[1] === "SET" || isInherited;
    if ((!isSet && args[1] !== "RESET") || (isSet && args.length % 2 !== 0))
      return reply.error(errors.syntax);
    if (isInherited && keyspace.shard?.table.ownsSlots(keyspace.shard.id) !== false) return reply.ok();
    for (let at = 2; isSet && at < args.length; at += 2)
      if (!isInherited || !settings.has(args[at]!)) settings.set(args[at]!, args[at + 1]!);
    if (!isSet) for (const name of args.slice(2)) settings.delete(name);
    context.events.settingsChanged(context.keyspace.settings);
    reply.ok();
  },
});

/** The cluster's part of a CONFIG SET, whose `given` are names and values in turn; null when `runSet` does it. */
export function forwardedSet(context: LocalContext, given: readonly string[]): Forwarded | null {
  const { cluster, config } = context;
  if (!cluster.sharesSettings) return null;
  const planned = config.plan(given);
  if (typeof planned === "string" || planned.shared.length === 0) return null;
  if (sharedPasswordOf(context, planned) !== undefined || levelRefusalOf(context, planned) !== null)
    return null;
  return {
    args: settingsArgs(planned.shared),
    answer(answered, encoded) {
      if (isOk(encoded)) {
        planned.setOwn();
        logSetSecrets(answered, given);
      }
      answered.client.pass(encoded);
    },
  };
}

/** How a CONFIG SET that is not forwarded is run. */
interface SetOptions {
  /** With several shards that the client's commands cover: cluster-wide options are set on each of them. */
  readonly shards: ShardsPort | null;
  /** Turns the problem with an option into the error reply. */
  readonly inWords?: (error: string) => string;
}

/** A CONFIG SET that is not forwarded. This node's own options change last, and only if the cluster has taken its part. */
export function runSet(
  context: LocalContext,
  given: readonly string[],
  { shards, inWords }: SetOptions,
): void {
  const { reply, client, cluster, config, server } = context;
  const planned = config.plan(given);
  if (typeof planned === "string") return reply.error(inWords?.(planned) ?? planned);
  // While the log is being read, the node cannot pass anything on to its cluster.
  const isForCluster = planned.shared.length > 0 || planned.textOf("requirepass") !== undefined;
  if (isForCluster && cluster.clusterId === "" && cluster.isLoading) return reply.error(errors.loading);
  const isShared = planned.shared.length > 0 && cluster.sharesSettings;
  const refusal = isShared ? levelRefusalOf(context, planned) : null;
  if (refusal !== null) return reply.error(refusal);
  const password = sharedPasswordOf(context, planned);
  if (!isShared && password === undefined) {
    config.set(given);
    logSetSecrets(context, given);
    return reply.ok();
  }
  const answer = outcomeLater(client);
  const setOwn = (error: string | null): void => {
    if (error === null && isShared) planned.setOwn();
    else if (error === null) config.set(given);
    if (error === null) logSetSecrets({ client, config, server }, given);
    answer(error);
  };
  const setShared = (error: string | null): void => {
    const args = settingsArgs(planned.shared);
    if (error !== null || !isShared) setOwn(error);
    else if (shards === null) cluster.calls.write(args, setOwn);
    else shards.askAll(args, config.get("leader-wait-timeout"), (replies) => setOwn(firstErrorIn(replies)));
  };
  if (password === undefined) return setShared(null);
  const login = {
    user: planned.textOf("cluster-user") ?? config.get("cluster-user"),
    password: planned.textOf("cluster-password") ?? config.get("cluster-password"),
  };
  setDefaultPassword(cluster, { password, login: requiresToken(config) ? null : login }, setShared);
}

/** The error reply if some node may be too old to understand a value. */
function levelRefusalOf({ cluster: { keyspace } }: LocalContext, planned: PlannedSet): string | null {
  const [letter] = /[ocSTIV]/.exec(planned.textOf("notify-keyspace-events") ?? "") ?? [];
  const level = keyspace === null ? 0 : levelOfAllShards(keyspace);
  if (letter === undefined || rulesAt(level).notifiesOfDetails) return null;
  return errorFor.levelTooLow(`notify-keyspace-events ${letter}`, 19, level);
}

/** The new password of the user `default`, if the CONFIG SET has one and this node is a member of a cluster. */
function sharedPasswordOf({ cluster }: LocalContext, planned: PlannedSet): string | undefined {
  return cluster.clusterId === "" ? undefined : planned.textOf("requirepass");
}

/** As `Config.getMatching`. A requirepass that the cluster has replaced is shown as empty: of the new one, only the hash is known. */
export function optionsInForce(
  { config, server }: LocalContext,
  patterns: readonly string[],
  style?: NameStyle,
): readonly (readonly [name: string, text: string])[] {
  const found = config.getMatching(patterns, style);
  if (!server.access.isNodePasswordIgnored) return found;
  return found.map(([name, text]) => [name, findOption(name)?.name === "requirepass" ? "" : text]);
}

function firstErrorIn(replies: readonly (string | null)[]): string | null {
  const failed = replies.filter((reply) => reply !== "+OK\r\n");
  return failed.length === 0 ? null : (failed[0]?.slice(1, -2) ?? crossShardErrors.notOnAllShards);
}

/** RAFT.CONFIG RESET, which needs a cluster; null when there is no such option. */
export function forwardedReset(name: string): Forwarded | null {
  const row = sharedOption(name);
  if (row === undefined) return null;
  return { args: resetArgs(row), answer: ({ client }, encoded) => client.pass(encoded) };
}

/** Runs a RAFT.CONFIG RESET that is not forwarded. */
export function runReset({ reply, client, cluster }: LocalContext, name: string): void {
  const row = sharedOption(name);
  if (row !== undefined) return cluster.calls.write(resetArgs(row), outcomeLater(client));
  reply.error(
    findOption(name) === undefined ? errorFor.raftParameterUnknown(name) : errorFor.raftParameterOfNode(name),
  );
}

/** Whether one of the patterns of CONFIG GET matches an option of the cluster. */
export function matchesShared({ config }: LocalContext, patterns: readonly string[]): boolean {
  return config.getMatching(patterns).some(([name]) => sharedOption(name) !== undefined);
}

/** The cluster-wide option of that name, if there is one. */
export function sharedOption(name: string): NamedRow | undefined {
  const row = findOption(name);
  return row?.scope === "cluster" ? row : undefined;
}

/** The write that sets the cluster-wide `settings`, which are alternating names and values. */
export function settingsArgs(settings: readonly string[]): readonly string[] {
  return [settingsCommand.name, "SET", ...settings];
}

/** The write that hands the cluster-wide options among `settings` on to a new shard; null if there are none. */
export function inheritArgs(settings: ReadonlyMap<string, string>): readonly string[] | null {
  const options = [...settings].filter(([name]) => sharedOption(name) !== undefined);
  return options.length === 0 ? null : [settingsCommand.name, "INHERIT", ...options.flat()];
}

function resetArgs({ name }: NamedRow): readonly string[] {
  return [settingsCommand.name, "RESET", name];
}

/** Whether the answer is `+OK`. */
function isOk(encoded: Uint8Array): boolean {
  return encoded[0] === 0x2b;
}

export const settingsCommands: readonly Command[] = [settingsCommand, nodePasswordCommand];
