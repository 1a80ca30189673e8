// `vlot skip`: shows the command at which the nodes of a cluster have halted and, after a yes, has all of them leave it out.

import type { Environment } from "../base/environment.ts";
import { skipArgs } from "../commands/raft/halt.ts";
import { commandToSkip } from "../health/halted-nodes.ts";
import type { HaltView } from "../health/node-view.ts";
import type { ShardView } from "../health/shards-poller.ts";
import { shardSummaries } from "../health/summaries.ts";
import type { Credentials } from "../peer/hello.ts";
import type { ClusterView } from "../health/cluster-poller.ts";
import { errors } from "../resp/errors.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { droppedValuesName } from "../storage/notes/dropped-values.ts";
import { askNodeWithin, type Unanswered } from "./ask-node.ts";
import { addressArgument } from "./flags.ts";
import { polledCluster } from "./polled-cluster.ts";
import { Retries } from "./retries.ts";
import { isConfirmed, printable } from "./terminal.ts";

const about = `Skips the command at which the nodes have halted because it crashed them twice. Everything after it in the log is
applied as usual. All members must be running. The skip is refused if the command may have been acknowledged.

If the nodes have halted because their snapshots have values that cannot be decoded, it drops those keys on all nodes instead.
Their bytes are kept in a file in the data directory.

  --yes    do not ask for confirmation
  --force  skip even if a member does not answer, or may have applied the command before a restart: an acknowledged write may be lost`;

/** The leader first waits for the answers of all members. */
const timeoutMs = 30_000;
/** For a change of leader: a halted leader hands over to a node that has applied more, even if that one has halted too. */
const handoverMsMax = 10_000;
const pauseMs = 200;
/** With these errors, nothing has been skipped. */
const handoverErrors: readonly string[] = [
  errors.transferInProgress,
  errors.notLeader,
  errors.clusterDown,
  errors.votingChangeInProgress,
];

/** Exit status 0 when a command was skipped in every shard that needed it, 1 otherwise. */
export async function skip(args: readonly string[], env: Environment): Promise<number> {
  const command = { name: "skip", flags: { yes: "--yes", force: "--force" }, about, readsSettings: false };
  const watched = polledCluster(command, args, env);
  if (watched === null) return 0;
  let view = await watched.watch.poll();
  const retries = new Retries(handoverMsMax, pauseMs);
  while (view.shards.some(awaitsLeader) && (await retries.next())) view = await watched.watch.poll();
  const { cluster, shards } = view;
  const stuck = shards.flatMap((shard) => {
    const halt = commandToSkip(shard.nodes);
    return halt === null ? [] : [{ shard, halt }];
  });
  const problems = stuck.length === 0 ? [nothingToSkip(cluster)] : [];
  for (const { shard, halt } of stuck) {
    const problem = await skipIn(shard, halt, watched);
    if (problem !== null) problems.push(problem);
  }
  for (const problem of problems) console.error(printable(`vlot skip: ${problem}`));
  return problems.length === 0 ? 0 : 1;
}

/** Whether the shard needs a skip, and has a majority that is about to elect a leader. */
function awaitsLeader(shard: ShardView): boolean {
  const { hasMajority, leader } = shardSummaries([shard])[0]!;
  return leader === null && hasMajority && commandToSkip(shard.nodes) !== null;
}

function nothingToSkip({ nodes }: ClusterView): string {
  if (nodes.every(({ problem }) => problem !== null))
    return `no node reports its state: ${nodes[0]?.problem}`;
  if (nodes.every(({ halt }) => halt === null)) return "no node has halted, so there is nothing to skip.";
  return "a node has applied the command, so it cannot be skipped. The halted nodes will copy that node's state automatically.";
}

/** What went wrong; null when the command was skipped. */
async function skipIn(
  { nodes }: ClusterView,
  { corruptKey, index, position, text }: HaltView,
  { flags, login }: { readonly flags: ReadonlyMap<string, string>; readonly login: Credentials | null },
): Promise<string | null> {
  const halted = nodes.filter(({ halt }) => halt?.index === index).map(({ address }) => address);
  const isValue = position === 0 && corruptKey === undefined;
  console.log(printable(`${halted.join(", ")}: ${isValue ? "cannot decode" : "halted at"} ${text}.`));
  if (isValue)
    console.log(
      "All keys of that snapshot that cannot be decoded will be dropped; the node's log lists them.",
    );
  const question = isValue ? "Drop these keys on all nodes?" : "Skip this command on all nodes?";
  const leader = nodes.find(({ role }) => role === "leader");
  if (leader === undefined) return "there is no leader. Start a majority of the nodes, then try again.";
  if (!flags.has("yes") && !isConfirmed("skip", question)) return "nothing has been changed.";
  const args = ["RAFT.SKIP", ...skipArgs({ index, position, isForced: flags.has("force") })];
  const retries = new Retries(handoverMsMax, pauseMs);
  let answer: ReplyValue | Unanswered;
  // A former leader forwards the command.
  do answer = await askNodeWithin(timeoutMs, addressArgument(leader.address), login, args);
  while (answer.kind === "error" && handoverErrors.includes(answer.text) && (await retries.next()));
  if (answer.kind === "unreachable")
    return `the leader does not answer (${answer.reason}). vlot doctor shows whether the command was skipped.`;
  if (answer.kind === "error") return answer.text.replace(/^(ERR|TRYAGAIN) /, "").replace("FORCE", "--force");
  const outcome = isValue
    ? `Dropped. The bytes are in ${droppedValuesName(index - 1)} in the data directory of ${halted[0]}`
    : "Skipped";
  console.log(printable(`${outcome}. The nodes apply the rest of their logs and serve again.`));
  return null;
}
