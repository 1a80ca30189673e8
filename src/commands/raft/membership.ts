// Who belongs to the cluster and who leads it: RAFT.CLUSTER, RAFT.NODE, RAFT.TRANSFER_LEADER, RAFT.TIMEOUT_NOW, RAFT.RESET_TIME. Replies
// and error texts are RedisRaft's; what they set off is the node's.

import type { ClientPort } from "../../engine/ports/client-port.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import { isPrintableName } from "../connection.ts";
import type { LocalContext } from "../../engine/context.ts";
import { outcomeLater } from "../outcome-later.ts";
import { isWord, parseAddress, parseNodeId } from "./arguments.ts";
import { raftFacts } from "./facts.ts";
import { nodeRefusal } from "./known-nodes.ts";
import { type AddResult, type NewNode } from "../../engine/ports/membership-port.ts";

const clusterIdLength = 32;

const cluster = localCommand({
  ...raftFacts,
  name: "raft.cluster",
  summary:
    "Bootstraps a new cluster on this node, joins it to an existing cluster, or lets it join its cluster again.",
  syntax: "operation=<INIT <[cluster-id]> | JOIN <address... [REPLACE node-id:int]> | REJOIN>",
  run(context, args) {
    const word = args[1] as string;
    if (isWord(word, "init")) runInit(context, args);
    else if (isWord(word, "join")) runJoin(context, args);
    else if (!isWord(word, "rejoin")) context.reply.error(errors.clusterSupports);
    else if (args.length > 2) context.reply.error(errorFor.wrongArity("raft.cluster"));
    else context.cluster.life.rejoin(outcomeLater(context.client));
  },
});

function runInit(context: LocalContext, args: readonly string[]): void {
  const { reply } = context;
  if (args.length > 3) return reply.error(errorFor.wrongArity("raft.cluster"));
  const clusterId = args[2];
  // A space or a line end in the id would break the lines of INFO and CLUSTER NODES apart, and the reply to INIT too.
  if (clusterId !== undefined && (clusterId.length !== clusterIdLength || !isPrintableName(clusterId))) {
    return reply.error(errors.clusterIdLength);
  }
  const result = context.cluster.life.init(clusterId);
  if ("error" in result) reply.error(result.error);
  else reply.simple(`OK ${result.clusterId}`);
}

function runJoin(context: LocalContext, args: readonly string[]): void {
  const { reply, client } = context;
  const replaces = args.length > 4 && args.at(-2)?.toLowerCase() === "replace";
  const replacedId = replaces ? parseNodeId(args.at(-1) as string, 1) : 0;
  if (replacedId === null) return reply.error(errors.nodeIdInvalid);
  const end = replaces ? args.length - 2 : args.length;
  if (end < 3) return reply.error(errorFor.wrongArity("raft.cluster"));
  const addresses: { host: string; port: number }[] = [];
  for (let at = 2; at < end; at++) {
    const address = parseAddress(args[at] as string);
    if (address === null) return reply.error(errors.nodeAddressInvalid);
    addresses.push(address);
  }
  context.cluster.life.join(addresses, replacedId, outcomeLater(client));
}

const node = localCommand({
  ...raftFacts,
  name: "raft.node",
  summary: "Adds, removes, replaces, promotes or demotes a node, or updates a node's address.",
  arity: -2,
  syntax: `operation=<ADD <node-id:int address [cluster-name] [feature-level:int]> | REMOVE node-id:int |
    PROMOTE promoted-id:int | DEMOTE demoted-id:int |
    REPLACE <node-id:int new-node-id:int address [cluster-id] [feature-level:int] [cluster-name]> |
    MOVE <node-id:int address [cluster-id]>>`,
  isAllowedForNodes: true,
  run(context, args) {
    const { client, reply, cluster: port } = context;
    const word = args[1] as string;
    const stateError = port.stateError();
    if (stateError !== null) return reply.error(stateError);
    // These two have something to say to a node that does not lead, too.
    if (asksForPlace(word, "add")) return runAdd(context, args);
    if (isWord(word, "move")) return runMove(context, args);
    const error = port.leaderError(client.link.isEncrypted);
    if (error !== null) return reply.error(error);
    if (isWord(word, "remove")) runRemove(context, args);
    else if (isWord(word, "promote") || isWord(word, "demote")) runSetVoting(context, args);
    else if (isWord(word, "handover")) runHandover(context, args);
    else if (asksForPlace(word, "replace")) runReplace(context, args);
    else if (asksForPlace(word, "rejoin") && args.length === 7) runRejoin(context, args);
    else reply.error(errors.nodeSupports);
  },
});

function runAdd(context: LocalContext, args: readonly string[]): void {
  const { client, reply, config } = context;
  if (args.length < 4 || args.length > 6) return reply.error(errorFor.wrongArity("raft.node"));
  // A node that wants to join says which cluster it means, and what it can do; a person who adds one need not.
  const insecure = args[4] === undefined ? null : nodeRefusal(client, config);
  if (insecure !== null) return reply.error(insecure);
  const clusterName = args[4] ?? config.get("cluster-name");
  if (clusterName !== config.get("cluster-name")) return reply.error(errors.otherClusterName);
  const id = parseNodeId(args[2] as string, 0);
  if (id === null) return reply.error(errors.nodeIdInvalid);
  const address = parseAddress(args[3] as string);
  if (address === null) return reply.error(errors.nodeAddressInvalid);
  const error = joinerError(context, args.slice(4));
  if (error !== null) return reply.error(error);
  const { membership } = context.cluster;
  const add = (done: (result: AddResult) => void): void =>
    membership.addNode({ id, ...address, ...roleIn(args) }, done);
  if (args.length === 6) placeIfReached(context, address, add);
  else add(placeLater(client));
}

/** A node that asks for itself gets its place only when it and the members have reached each other. */
function placeIfReached(
  { client, cluster: port }: LocalContext,
  address: Pick<NewNode, "host" | "port">,
  place: (done: (result: AddResult) => void) => void,
): void {
  const done = placeLater(client);
  port.membership.admitNode(address, (error) => (error === null ? place(done) : done({ error })));
}

/** A node with `voting no` asks by ADD-NONVOTING or REPLACE-NONVOTING, and a witness likewise. Older builds refuse these words. */
function asksForPlace(word: string, verb: string): boolean {
  return isWord(word, `${verb}-nonvoting`) || isWord(word, `${verb}-witness`);
}

function roleIn([, word = ""]: readonly string[]): Pick<NewNode, "isWitness" | "staysLearner"> {
  if (/-w/i.test(word)) return { isWitness: true };
  return word.includes("-") ? { staysLearner: true } : {};
}

function runSetVoting({ client, cluster: port, reply }: LocalContext, args: readonly string[]): void {
  if (args.length !== 3) return reply.error(errorFor.wrongArity("raft.node"));
  const id = parseNodeId(args[2]!, 1);
  if (id === null) return reply.error(errors.nodeIdInvalid);
  port.membership.administration.setVoting(id, isWord(args[1]!, "promote"), outcomeLater(client));
}

function runRemove(context: LocalContext, args: readonly string[]): void {
  const { reply, client } = context;
  if (args.length !== 3) return reply.error(errorFor.wrongArity("raft.node"));
  const id = parseNodeId(args[2] as string, 1);
  if (id === null) return reply.error(errors.nodeIdInvalid);
  context.cluster.membership.administration.removeNode(id, outcomeLater(client));
}

/** A node that shuts down sends this for itself. */
function runHandover({ client, cluster: port, reply }: LocalContext, args: readonly string[]): void {
  const id = args.length === 3 ? parseNodeId(args[2] as string, 1) : null;
  if (id === null) reply.error(errors.nodeIdInvalid);
  else port.membership.handOverVote(id, outcomeLater(client));
}

/** Why a node that asks for itself cannot be a member; `own` is what only nodes tell: their cluster, their feature level. */
function joinerError({ cluster: port }: LocalContext, own: readonly string[]): string | null {
  if (own.length === 0) return null;
  // The builds of level 1 do not tell it.
  const level = parseNodeId(own[1] ?? "1", 1);
  return level === null ? errors.invalidArgument : port.membership.levelError(level);
}

/** A node that asks for itself names the cluster that it means, or "" when it knows none; a person need not. */
function runReplace(context: LocalContext, args: readonly string[]): void {
  const { reply, cluster: port } = context;
  if (args.length < 5 || args.length > 8) return reply.error(errorFor.wrongArity("raft.node"));
  if (args[5] !== undefined && args[5] !== "" && args[5] !== port.clusterId)
    return reply.error(errors.otherClusterId);
  const id = parseNodeId(args[2] as string, 1);
  const by = parseNodeId(args[3] as string, 0);
  if (id === null || by === null) return reply.error(errors.nodeIdInvalid);
  const address = parseAddress(args[4] as string);
  if (address === null) return reply.error(errors.nodeAddressInvalid);
  const claimError = args[5] === port.clusterId ? port.membership.claimError(id, address, args[7]) : null;
  const error = joinerError(context, args.slice(5)) ?? claimError;
  if (error !== null) return reply.error(error);
  const replace = (done: (result: AddResult) => void): void =>
    port.membership.administration.replaceNode(id, { id: by, ...address, ...roleIn(args) }, done);
  // A node that knows the cluster's id has been its member, or has been called by one.
  if (args.length >= 7 && args[5] === "") placeIfReached(context, address, replace);
  else replace(placeLater(context.client));
}

/** A former member asks for a new place, with the arguments of REPLACE. Only nodes send this. */
function runRejoin(context: LocalContext, args: readonly string[]): void {
  const { client, cluster: port, config, reply } = context;
  const insecure = nodeRefusal(client, config);
  if (insecure !== null) return reply.error(insecure);
  if (args[5] !== port.clusterId) return reply.error(errors.otherClusterId);
  const formerId = parseNodeId(args[2]!, 1);
  const id = parseNodeId(args[3]!, 1);
  if (formerId === null || id === null) return reply.error(errors.nodeIdInvalid);
  const address = parseAddress(args[4]!);
  if (address === null) return reply.error(errors.nodeAddressInvalid);
  const error = port.membership.rejoinError(formerId) ?? joinerError(context, args.slice(5));
  if (error !== null) return reply.error(error);
  placeIfReached(context, address, (done) =>
    port.membership.addNode({ id, ...address, ...roleIn(args) }, done),
  );
}

/** As for REPLACE: a node that asks for itself names the cluster that it means. */
function runMove(context: LocalContext, args: readonly string[]): void {
  const { reply, cluster: port } = context;
  if (args.length !== 4 && args.length !== 5) return reply.error(errorFor.wrongArity("raft.node"));
  if (args[4] !== undefined && args[4] !== port.clusterId) return reply.error(errors.otherClusterId);
  const id = parseNodeId(args[2] as string, 1);
  if (id === null) return reply.error(errors.nodeIdInvalid);
  const address = parseAddress(args[3] as string);
  if (address === null) return reply.error(errors.nodeAddressInvalid);
  port.membership.moveNode(
    id,
    address,
    args[4] === undefined ? "operator" : "node",
    placeLater(context.client),
  );
}

const transferLeader = localCommand({
  ...raftFacts,
  name: "raft.transfer_leader",
  summary:
    "Hands leadership to another node, by default to the one with the highest priority that has caught up most.",
  syntax: "[node-id:int]",
  isAllowedForNodes: true,
  run(context, args) {
    const { reply } = context;
    if (args.length > 2) return reply.error(errorFor.wrongArity("raft.transfer_leader"));
    const error = context.cluster.stateError();
    if (error !== null) return reply.error(error);
    const target = args[1] === undefined ? 0 : parseNodeId(args[1], 1);
    if (target === null) return reply.error(errors.transferTargetInvalid);
    context.cluster.membership.administration.transferLeadership(target, outcomeLater(context.client));
  },
});

const timeoutNow = localCommand({
  ...raftFacts,
  name: "raft.timeout_now",
  summary: "Makes this node start an election immediately.",
  run({ reply, cluster: port }) {
    const error = port.stateError() ?? port.membership.administration.timeoutNow();
    if (error === null) reply.ok();
    else reply.error(error);
  },
});

const resetTime = localCommand({
  ...raftFacts,
  name: "raft.reset_time",
  summary: "Sets the cluster's time back to the nodes' clocks, after those have been ahead.",
  complexity: "O(N) with N keys",
  syntax: "[ABSTTL]",
  run({ client, reply, cluster: port }, args) {
    if (args.length > 2 || !isWord(args[1] ?? "absttl", "absttl")) return reply.error(errors.syntax);
    const error = port.stateError() ?? port.leaderError();
    if (error !== null) return reply.error(error);
    const later = client.answerLater();
    port.membership.administration.resetTime(args.length === 1, (result) =>
      later.answer((out) => (typeof result === "string" ? out.error(result) : out.integer(result))),
    );
  },
});

/** Lets the client wait; the function returned answers the id and the cluster's id, or the error. */
function placeLater(client: ClientPort): (result: AddResult) => void {
  const later = client.answerLater();
  return (result) =>
    later.answer((out) => {
      if ("error" in result) return out.error(result.error);
      out.array(2);
      out.integer(result.id);
      out.simple(result.clusterId);
    });
}

export const membershipCommands: readonly LocalCommand[] = [
  cluster,
  node,
  resetTime,
  timeoutNow,
  transferLeader,
];
