// CLUSTER MEET: merges two clusters into one sharded cluster. No slot may have an owner on both sides: either one cluster has no keys and
// gives up its slots, or the two own different slots.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import type { Address } from "../../config/option.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { outcomeLater } from "../outcome-later.ts";
import { introductionEntry, introductionIn, introductionOf } from "../raft/introduction.ts";
import { steeringFacts } from "./members.ts";
import { type Done, mergeClusters } from "./merging.ts";
import { shardIdOf } from "../../shard-state/views/node-view.ts";

const portMax = 65_535;
/** The delay and the number of retries after a transient error. */
const retryMs = 20;
const retriesMax = 250;
/** A refusal that rests on two nodes' gossip is final only after this many heartbeats, because an idle node may be two heartbeats behind. */
const heartbeatsBehind = 2.5;

const meet = localCommand({
  ...steeringFacts,
  name: "cluster|meet",
  needsData: true,
  summary: "Joins another cluster, which owns different slots or has no keys, to form a sharded cluster.",
  history: [["4.0.0", "Takes the port of the cluster's bus."]],
  syntax: "ip port:int [cluster-bus-port:int]",
  isAllowedForNodes: true,
  run(context, args) {
    const { reply, client, cluster } = context;
    const [, , host = "", portText = ""] = args;
    const port = parseSafeInteger(portText) ?? 0;
    if (args.length > 5 || port < 1 || port > portMax)
      return reply.error(shardErrors.addressInvalid(host, portText));
    const error = cluster.prospect === null ? cluster.stateError() : null;
    if (error !== null) return reply.error(error);
    meetUntilDone(context, { host, port }, outcomeLater(client));
  },
});

/** Merges this cluster and the one at `address`, retrying after transient errors; `done` is called once. */
export function meetUntilDone(
  context: LocalContext,
  address: Address,
  done: Done,
  retries = retriesMax,
): void {
  const { cluster, config, server } = context;
  const triedMs = (retriesMax - retries) * retryMs;
  const again = (error: string | null, mayBeOld = false): void => {
    // The bootstrap shard may have joined another sharded cluster meanwhile, which this shard will then join too.
    const isTransient =
      error === shardErrors.notTheBootstrapShard ||
      // One of the two clusters has changed since the introduction: it may have joined already, and got more slots.
      error === shardErrors.otherShard ||
      /^(TRYAGAIN|LOADING|CLUSTERDOWN)/.test(error ?? "") ||
      (mayBeOld && triedMs < heartbeatsBehind * config.get("request-timeout"));
    if (!isTransient || retries === 0) return done(error);
    server.after(retryMs, () => meetUntilDone(context, address, done, retries - 1));
  };
  const ask = (call: readonly string[], then: (answer: ReplyValue | null) => void): void =>
    cluster.calls.askOther(address, ["RAFT.INTRODUCE", ...call], then);
  ask([], (answer) => {
    const other = introductionIn(answer);
    if (other === null) {
      const text = answer?.kind === "error" ? answer.text : "";
      // The other node has no cluster either: it bootstraps one without slots.
      if (text === errors.noCluster)
        return ask(["begin"], (begun) => again(begun?.kind === "error" ? begun.text : errors.loading));
      return again(
        /^(LOADING|CLUSTERDOWN)/.test(text)
          ? text
          : shardErrors.nobodyToMeet(address.host, address.port, text),
      );
    }
    const own = introductionOf(cluster);
    if (own === null) {
      const initialized = cluster.prospect === null ? null : cluster.life.initShard([]);
      return again(initialized !== null && "error" in initialized ? initialized.error : errors.loading);
    }
    const write = (call: readonly string[], then: (answer: ReplyValue | null) => void): void => {
      const args = introductionEntry(shardIdOf(cluster), call) ?? [];
      cluster.calls.ask({ args, dbIndex: 0 }, then);
    };
    const askNode = (at: Address, call: readonly string[], then: (answer: ReplyValue | null) => void): void =>
      cluster.calls.askOther(at, ["RAFT.INTRODUCE", ...call], then);
    mergeClusters({ asked: { ...own, write }, other: { ...other, write: ask }, askNode }, again);
  });
}

export const meetingCommands: readonly LocalCommand[] = [meet];
