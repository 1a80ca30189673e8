// What `vlot restart` knows of each member of each shard at one moment.

import { textOf } from "../../base/byte-strings.ts";
import type { RestartStatus } from "../../engine/ports/restart-port.ts";
import type { NodeView } from "../../health/node-view.ts";
import { optionsIn } from "../../health/reply-values.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { askNode, type Unanswered } from "../ask-node.ts";
import { addressArgument } from "../flags.ts";
import { clusterPoller } from "../polled-cluster.ts";

export interface SurveyedNode extends Pick<NodeView, "address" | "isVoter" | "isWitness" | "role"> {
  /** The same number for the members of one shard. */
  readonly shard: number;
  /** Null if the node does not tell it; then `problem` says why. */
  readonly status: RestartStatus | null;
  readonly problem: string;
  /** The addresses of the voters to which it has no link. */
  readonly unlinked: readonly string[];
}

/** Finds the members through any node that was ready at the last survey. */
export class Surveyor {
  readonly #login: Credentials | null;
  #starts: readonly string[];
  #isFirst = true;

  constructor(start: string, login: Credentials | null) {
    this.#starts = [start];
    this.#login = login;
  }

  async survey(): Promise<readonly SurveyedNode[]> {
    let first: readonly SurveyedNode[] | null = null;
    for (const start of this.#starts) {
      const nodes = await this.#surveyFrom(start);
      first ??= nodes;
      const ready = nodes.flatMap(({ address, status }) => (status?.phase === "ready" ? address : []));
      if (ready.length === 0) continue;
      // The given address may be that of a load balancer, so it is replaced by those that the members list.
      const others = this.#isFirst ? ready.filter((address) => address !== start) : [];
      this.#isFirst = false;
      this.#starts = others.length > 0 ? others : ready;
      return others.length > 0 ? this.survey() : nodes;
    }
    return first ?? [];
  }

  async #surveyFrom(start: string): Promise<readonly SurveyedNode[]> {
    const { shards } = await clusterPoller(addressArgument(start), this.#login).poll();
    return Promise.all(
      shards.flatMap(({ nodes }, shard) => nodes.map((node) => this.#surveyNode(node, nodes, shard))),
    );
  }

  async #surveyNode(node: NodeView, members: readonly NodeView[], shard: number): Promise<SurveyedNode> {
    const { address, isVoter, isWitness, role, problem, unlinkedIds } = node;
    const reply =
      problem === null
        ? await askNode(addressArgument(address), this.#login, ["RAFT.RESTART", "STATE"])
        : null;
    const unlinked = members.filter((other) => other.isVoter && unlinkedIds.includes(other.id ?? 0));
    return {
      ...{ address, isVoter, isWitness, role, shard },
      status: reply?.kind === "array" ? statusIn(optionsIn(reply)) : null,
      problem: problem ?? failureIn(reply) ?? "",
      unlinked: unlinked.map((other) => other.address),
    };
  }
}

/** The error, or why there is no reply; null for any other reply. */
export function failureIn(reply: ReplyValue | Unanswered | null): string | null {
  if (reply?.kind === "unreachable") return reply.reason;
  return reply?.kind === "error" ? textOf(reply.text) : null;
}

function statusIn(fields: ReadonlyMap<string, string>): RestartStatus {
  const field = (name: keyof RestartStatus): string => fields.get(name) ?? "";
  return {
    process: field("process"),
    version: field("version"),
    checkedBy: field("checkedBy"),
    restartedBy: field("restartedBy"),
    phase: (["loading", "ready", "stopping"] as const).find((name) => name === field("phase")) ?? "unready",
    text: field("text"),
    level: field("level"),
    buildLevel: field("buildLevel"),
    heldBy: field("heldBy"),
  };
}
