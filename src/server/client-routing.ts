// What `follower-mode` means for one client: whether its commands are forwarded or redirected, and what a node in `standalone` mode
// refuses because one standalone Redis would not answer so.

import type { RunnableCommand } from "../commands/command.ts";
import { usesAllShards } from "../commands/cross-shard/all-shard-changes.ts";
import type { ReplicaHandshake } from "../commands/server/redis-replicas.ts";
import { sharedOption } from "../commands/server/settings.ts";
import type { SlottedCall } from "../commands/shard-entries/ownership.ts";
import type { FoundCommand, LookupError } from "../commands/table.ts";
import type { Config } from "../config/config.ts";
import type { OptionValue } from "../config/options.ts";
import type { ClusterNode, Disposition } from "../node/cluster-node.ts";
import { standaloneErrors } from "../resp/standalone-errors.ts";
import type { Client } from "./client/client.ts";

/** These cover all keys or all subscribers of a standalone Redis, and one shard below the feature level of cross-shard commands. SYNC always does. */
const aboutOneShard: ReadonlySet<string> = new Set([
  "dbsize",
  "flushall",
  "flushdb",
  "keys",
  "psync",
  "pubsub|channels",
  "pubsub|numpat",
  "pubsub|numsub",
  "pubsub|shardchannels",
  "pubsub|shardnumsub",
  "randomkey",
  "scan",
  "script|flush",
  "sync",
]);

/** Only a cluster client or tool sends these. Other clients send CLUSTER INFO to find out what the server is. */
const ofClusterClients: ReadonlySet<string> = new Set(["asking", "nodes", "readonly", "shards", "slots"]);

/** One for all clients of a node. */
export class ClientRouting {
  readonly #node: ClusterNode;
  readonly #mode: () => OptionValue<"follower-mode">;
  readonly #isClusterEnabled: boolean;

  constructor(node: ClusterNode, config: Config) {
    this.#node = node;
    this.#mode = config.watch("follower-mode");
    this.#isClusterEnabled = config.get("cluster-enabled");
  }

  get isStandalone(): boolean {
    return this.#mode() === "standalone";
  }

  /** The client has sent a command of the group `cluster`. */
  noteClusterCommand(client: Client, { name }: RunnableCommand): void {
    if (this.#isClusterEnabled && (!this.isStandalone || ofClusterClients.has(name)))
      client.followsRedirects = true;
  }

  /** What becomes of this client's data commands now. */
  dispositionFor(client: Client): Disposition {
    const { disposition } = this.#node;
    return disposition === "proxy" && !this.forwards(client) ? "redirect" : disposition;
  }

  /** Whether commands of the client go on to the nodes that can answer them. */
  forwards({ followsRedirects }: Client): boolean {
    const mode = this.#mode();
    return mode === "auto" ? !followsRedirects : mode !== "redirect";
  }

  /** Whether the client takes the cluster for one Redis, however many shards it has. */
  seesOneServer(client: Client): boolean {
    return this.isStandalone && !client.followsRedirects;
  }

  /** Whether the client's commands may use the keys of several slots and shards. */
  spansShards(client: Client): boolean {
    return this.seesOneServer(client) && this.#node.crossShard !== null;
  }

  /** Whether the coordinator of cross-shard commands runs the call. */
  isCoordinated(client: Client, call: SlottedCall): boolean {
    const { command } = call;
    const isForAll = command.changesDefinitions === true && this.forwards(client) && !client.followsRedirects;
    return (
      (isForAll || usesAllShards(command) || this.spansShards(client)) &&
      this.#node.crossShard?.spans(call) === true
    );
  }

  /** The error reply in `standalone` mode to a command that would do a part of its work; null for others. */
  refusalOfPart(client: Client, { fullName }: FoundCommand, args: readonly string[]): string | null {
    if (this.#node.remoteShards === null || client.followsRedirects) return null;
    if (!aboutOneShard.has(fullName) && !hasOptionOfOneShard(fullName, args)) return null;
    if (!fullName.endsWith("sync") && this.spansShards(client)) return null;
    if (fullName.endsWith("sync") && acceptsOneShard(client.handshake)) return null;
    return standaloneErrors.oneShard(fullName);
  }
}

/** A Redis replica follows one shard, and all shards have the same functions. A tool that copies the data would take a part for the whole. */
function acceptsOneShard({ filter, listeningPort, wantsDataOnce }: ReplicaHandshake): boolean {
  return filter === "functions" || (!wantsDataOnce && (listeningPort !== 0 || filter === "nothing"));
}

/** CONFIG SET of a cluster-wide option, which each shard has for itself, and tracking of keys that the client has not read. */
function hasOptionOfOneShard(fullName: string, args: readonly string[]): boolean {
  if (fullName === "config|set")
    return args.some((name, at) => at >= 2 && at % 2 === 0 && sharedOption(name) !== undefined);
  if (fullName !== "client|tracking") return false;
  return args.some((word, at) => /^bcast$/i.test(word) && !/^prefix$/i.test(args[at - 1] ?? ""));
}

/** Also with an unknown subcommand, or none. A node in `standalone` mode does not know it. */
export function isSentinelCommand(found: FoundCommand | LookupError, args: readonly string[]): boolean {
  return found.kind === "error" ? /^sentinel$/i.test(args[0]!) : found.command.group === "sentinel";
}
