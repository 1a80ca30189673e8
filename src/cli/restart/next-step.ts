// Decides what `vlot restart` does next. The processes take turns as turns.ts says. Leaders go last, so that each shard changes its leader once.

import { counted } from "../terminal.ts";
import type { SurveyedNode } from "./survey.ts";
import { nextTurn } from "./turns.ts";

/** What one run of the command has done so far. */
export interface RestartRun {
  readonly id: string;
  /** Also restart a node that its shard's majority needs. */
  readonly isForced: boolean;
  /** By address, the process whose executable and options have passed the check. */
  readonly checked: ReadonlyMap<string, string>;
  /** By address, the process that has been told to restart. */
  readonly begun: ReadonlyMap<string, string>;
  /** With `--hold`, the addresses of the nodes that have recorded the hold in their shards; otherwise null. */
  readonly held: ReadonlySet<string> | null;
  /** The number of members when the last restart began. */
  readonly memberCount: number;
}

export type RestartStep =
  | { readonly kind: "done" }
  | { readonly kind: "refuse"; readonly reason: string }
  /** `isLoading`: the node works by itself, which may take any time. */
  | { readonly kind: "wait"; readonly subject: string; readonly reason: string; readonly isLoading?: boolean }
  | { readonly kind: "check"; readonly nodes: readonly SurveyedNode[] }
  | { readonly kind: "hold"; readonly node: SurveyedNode }
  /** The nodes of one process. */
  | { readonly kind: "restart"; readonly nodes: readonly SurveyedNode[] };

/** `nodes` are the members of all shards. */
export function nextStep(nodes: readonly SurveyedNode[], run: RestartRun): RestartStep {
  const refusal = oldVersionsIn(nodes) ?? (run.begun.size === 0 ? startRefusal(nodes) : null);
  if (refusal !== null) return { kind: "refuse", reason: refusal };
  const changing = nodes.find(({ status }) => status?.phase !== "ready" && status?.phase !== "unready");
  if (changing !== undefined) return waitFor(changing);
  const running = nodes.find(({ address, status }) => run.begun.get(address) === status?.process);
  if (running !== undefined) return { kind: "wait", subject: running.address, reason: "it has not stopped" };
  if (nodes.length < run.memberCount)
    return {
      kind: "wait",
      subject: "all members",
      reason: `${nodes.length} of ${run.memberCount} are listed`,
    };

  const pending = nodes.filter(({ status }) => status?.restartedBy !== run.id);
  const processes = [...Map.groupBy(pending, ({ status }) => status?.process).values()];
  const conflict = disturbanceOf(pending, run) ?? (run.isForced ? null : majorityRefusal(processes, nodes));
  if (conflict !== null) return { kind: "refuse", reason: conflict };
  const unchecked = pending.filter((node) => !isChecked(node, run));
  if (unchecked.length > 0) return { kind: "check", nodes: unchecked };

  const holder = nextHolder(nodes, run);
  if (holder !== undefined) return { kind: "hold", node: holder };

  const unready = nodes.filter(({ status }) => status?.phase !== "ready");
  processes.sort((a, b) => leaderCount(a) - leaderCount(b) || a[0]!.address.localeCompare(b[0]!.address));
  const turn = nextTurn(processes, unready);
  if (turn.kind === "done") return turn;
  if (turn.kind === "wait") return waitFor(turn.unready[0]!);
  const others = nodes.filter((node) => !turn.group.includes(node));
  return missingLinkAmong(others) ?? { kind: "restart", nodes: turn.group };
}

/** Neither 0.18 nor a witness can record the hold. The first upgraded data node of a shard does, while the others still keep the level from rising. */
function nextHolder(nodes: readonly SurveyedNode[], { held }: RestartRun): SurveyedNode | undefined {
  if (held === null) return undefined;
  const done = new Set(nodes.flatMap(({ address, shard }) => (held.has(address) ? shard : [])));
  return nodes.find(
    ({ isWitness, shard, status }) =>
      !isWitness && !done.has(shard) && status?.phase === "ready" && status.level !== "",
  );
}

function waitFor({ address, status, problem }: SurveyedNode): RestartStep {
  const reason = status?.text.replace(/^not ready: /, "") ?? problem;
  return { kind: "wait", subject: address, reason, isLoading: status?.phase === "loading" };
}

function oldVersionsIn(nodes: readonly SurveyedNode[]): string | null {
  const old = nodes.filter(({ problem }) => problem.startsWith("ERR unknown command"));
  if (old.length === 0) return null;
  return [
    `these nodes are older than 0.18, and cannot restart themselves: ${addressesOf(old)}.`,
    "Upgrade them by hand, one at a time and the leader last:",
    "  1. Install the new executable on the node's machine.",
    "  2. Stop the node with SIGTERM and start it again, or run systemctl restart vlot.",
    "  3. Run vlot wait on that node, and check that vlot status shows all nodes, before you go on.",
    "From then on, vlot restart works.",
  ].join("\n");
}

/** Later, a node that is starting may refuse the login for a moment. */
export function startRefusal(nodes: readonly SurveyedNode[]): string | null {
  const denied = nodes.find(({ problem }) => /^(NOAUTH|NOPERM|WRONGPASS|DENIED) /.test(problem));
  if (denied !== undefined)
    return `${denied.address}: ${denied.problem}\nA restart needs an administrator: give --token, or the --user and --password of a user with +@admin +@dangerous.`;
  const [only] = nodes;
  if (nodes.length === 1 && only?.role === "uninitialized") return `${only.address} belongs to no cluster.`;
  return null;
}

function isChecked({ address, status }: SurveyedNode, run: RestartRun): boolean {
  // A node of `processes` that has crashed has forgotten the check.
  return run.checked.get(address) === status?.process && status?.checkedBy !== "";
}

function disturbanceOf(pending: readonly SurveyedNode[], run: RestartRun): string | null {
  if (pending.some((node) => isChecked(node, run) && node.status?.checkedBy !== run.id))
    return "another vlot restart has taken over.";
  const again = pending.find(({ address }) => run.begun.has(address));
  if (again === undefined) return null;
  return `${again.address} has exited after its restart, and something else has started it again. See its log.`;
}

function majorityRefusal(
  processes: readonly (readonly SurveyedNode[])[],
  nodes: readonly SurveyedNode[],
): string | null {
  for (const process of processes)
    for (const { address, shard } of process.filter(({ isVoter }) => isVoter)) {
      const voters = nodes.filter((node) => node.isVoter && node.shard === shard);
      const leftCount = voters.filter((node) => !process.includes(node)).length;
      if (2 * leftCount > voters.length) continue;
      return (
        `the majority needs ${address}: its shard has ${counted(voters.length, "voter", "voters")}.\n` +
        "Add nodes or a witness until there are three voters, or give --force to accept an outage during the restart."
      );
    }
  return null;
}

/** The voters that stay have to be able to elect a leader. */
function missingLinkAmong(nodes: readonly SurveyedNode[]): RestartStep | null {
  for (const { address, isVoter, unlinked } of nodes) {
    const other = nodes.find((node) => unlinked.includes(node.address));
    if (isVoter && other !== undefined)
      return { kind: "wait", subject: address, reason: `it has no link to ${other.address}` };
  }
  return null;
}

function leaderCount(nodes: readonly SurveyedNode[]): number {
  return nodes.filter(({ role }) => role === "leader").length;
}

/** For people. */
export function addressesOf(nodes: readonly SurveyedNode[]): string {
  return nodes.map(({ address }) => address).join(", ");
}
