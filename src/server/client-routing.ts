// What `follower-mode` means for one client: whether its commands are forwarded or redirected, and what a node in `standalone` mode
// refuses because one standalone Redis would not answer so.

import { type GivenArguments, stringsOf } from "../base/argument-views.ts";
import type { LocalCommand } from "../engine/command.ts";
import type { Disposition } from "../engine/requests/request.ts";
import type { SlottedCall } from "../engine/slots/ownership.ts";
import { usesAllShards } from "../engine/shard-facts.ts";
import type { FoundCommand, LookupError } from "../engine/table.ts";
import type { Config } from "../config/config.ts";
import { standaloneErrors } from "../resp/standalone-errors.ts";
import type { Client } from "./client/client.ts";
import type { RoutedNode } from "./routed-node.ts";

/** One for all clients of a node. */
export class ClientRouting {
  readonly #node: RoutedNode;
  readonly #isClusterEnabled: boolean;

  constructor(node: RoutedNode, config: Config) {
    this.#node = node;
    this.#isClusterEnabled = config.get("cluster-enabled");
  }

  /** The client has sent a command of the group `cluster`. */
  recordClusterCommand(client: Client, command: LocalCommand): void {
    if (client.ownFollowerMode !== undefined) return;
    if (
      this.#isClusterEnabled &&
      (client.followerMode !== "standalone" || command.marksClusterClient === true)
    )
      client.followsRedirects = true;
  }

  /** What becomes of this client's data commands now. */
  dispositionFor(client: Client): Disposition {
    const { disposition } = this.#node;
    return disposition === "proxy" && !this.forwards(client) ? "redirect" : disposition;
  }

  /** Whether commands of the client go on to the nodes that can answer them. */
  forwards({ followerMode, followsRedirects }: Client): boolean {
    return followerMode === "auto" ? !followsRedirects : followerMode !== "redirect";
  }

  /** Whether the client takes the cluster for one Redis, however many shards it has. */
  seesOneServer(client: Client): boolean {
    return client.followerMode === "standalone" && !client.followsRedirects;
  }

  /** Whether the client's commands may use the keys of several slots and shards. */
  spansShards(client: Client): boolean {
    return this.seesOneServer(client) && this.#node.crossShard !== null;
  }

  /** Whether the coordinator of cross-shard commands runs the call. */
  isCoordinated(client: Client, call: SlottedCall): boolean {
    return this.maySpanShards(client, call) && this.#node.crossShard?.spans(call) === true;
  }

  /** Whether the client's call is for all shards that it concerns, if there are several. */
  maySpanShards(client: Client, { command }: SlottedCall): boolean {
    const isForAll = command.changesDefinitions === true && this.forwards(client) && !client.followsRedirects;
    return isForAll || usesAllShards(command) || this.seesOneServer(client);
  }

  /** The error reply in `standalone` mode to a command that would do a part of its work; null for others. */
  refusalOfPart(client: Client, { command, fullName }: FoundCommand, args: GivenArguments): string | null {
    if (this.#node.remoteShards === null || client.followsRedirects) return null;
    const isPart = command.coversOneShard?.(stringsOf(args), {
      spansShards: this.spansShards(client),
      handshake: client.handshake,
    });
    return isPart === true ? standaloneErrors.oneShard(fullName) : null;
  }
}

/** Also with an unknown subcommand, or none. A node in `standalone` mode does not know it. */
export function isSentinelCommand(found: FoundCommand | LookupError, args: GivenArguments): boolean {
  return found.kind === "error"
    ? /^sentinel$/i.test(stringsOf(args)[0]!)
    : found.command.group === "sentinel";
}
