// RAFT.PEER: another node turns this connection into a link. It says who it is, whom it means and what the link is for;
// after `+OK` both sides speak frames.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { PeerHello } from "../../engine/ports/client-port.ts";
import { errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { parseNodeId } from "./arguments.ts";
import { raftFacts } from "./facts.ts";
import { mayBeNode } from "./known-nodes.ts";

const channels: ReadonlyMap<string, PeerHello["channel"]> = new Map([
  ["control", "control"],
  ["bulk", "bulk"],
  ["proxy", "proxy"],
  ["heartbeats", "heartbeats"],
  ["neighbour", "neighbour"],
]);

const peer = localCommand({
  ...raftFacts,
  name: "raft.peer",
  summary: "Turns this connection into a link between two nodes.",
  internal: true,
  needsConnection: "for-state",
  syntax: `version:int cluster-id from:int to:int channel=<CONTROL | BULK | PROXY | HEARTBEATS |
    NEIGHBOUR> [address]`,
  isAllowedForNodes: true,
  run({ reply, client, cluster, config }, args) {
    const hello = parseHello(args);
    if (hello === null) return reply.error(errors.invalidArgument);
    if (!mayBeNode(client, config)) return reply.error(errors.linkNotEncrypted);
    const error = cluster.peerError(hello);
    if (error !== null) return reply.error(error);
    reply.ok();
    client.upgradeToPeer(hello);
  },
});

function parseHello(args: readonly string[]): PeerHello | null {
  const version = parseSafeInteger(args[1] as string);
  const clusterId = args[2] as string;
  const from = parseNodeId(args[3] as string, 1);
  const to = parseNodeId(args[4] as string, 1);
  const channel = channels.get((args[5] as string).toLowerCase());
  if (version === null || from === null || to === null || channel === undefined) return null;
  const address = args[6];
  if (args.length > 7) return null;
  return { version, clusterId, from, to, channel, ...(address === undefined ? {} : { address }) };
}

export const peerCommands: readonly LocalCommand[] = [peer];
