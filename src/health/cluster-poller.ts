// Polls all nodes of a cluster as an ordinary client: asks each for INFO and compares the answers. Every tool that displays a
// cluster uses this.

import type { Clock } from "../base/clock.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { refusalForNode } from "../resp/link-errors.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { emptyNodeText } from "./empty-nodes.ts";
import type { Finding } from "./finding.ts";
import { findingsIn } from "./findings.ts";
import { notNodeProblem } from "./gateway-view.ts";
import { InfoSections, partsOf } from "./info-fields.ts";
import { listedKind, memberAt, membersIn, type NamedMember } from "./member-roles.ts";
import { type NodeAnswer, type NodeView, nodeView, numberOf } from "./node-view.ts";
import { optionsIn, textOf } from "./reply-values.ts";

/** Sends one command to one node; resolves to its reply, or to why there is none. */
export type Ask = (
  address: Address,
  args: readonly string[],
) => Promise<ReplyValue | { readonly kind: "unreachable"; readonly reason: string }>;

export interface ClusterPollerOptions {
  /** A node to begin with; it names the others. */
  readonly start: Address;
  readonly ask: Ask;
  readonly clock: Clock;
  /** Nodes are reached at their ports for TLS. */
  readonly isEncrypted: boolean;
  /** Whether to read each node's options too, which costs one more command for each node. */
  readonly readsSettings: boolean;
}

/** The request of each poll. It names only the sections that are used, because each costs the node time. */
export const question: readonly string[] = [
  "INFO",
  ...["server", "clients", "memory", "persistence", "stats", "replication", "commandstats", "keyspace"],
  ...[
    "raft_machine",
    "raft_general",
    "raft_leaders",
    "raft_log",
    "archive",
    "crossshard",
    "search",
    "tier",
    "cluster",
    "gateways",
    // Only a gateway has this section.
    "gateway",
  ],
];

export interface ClusterView {
  /** The leader first. */
  readonly nodes: readonly NodeView[];
  /** The worst first. */
  readonly findings: readonly Finding[];
  /** The newest first. */
  readonly elections: readonly Election[];
}

/** Asks all members of a cluster for their state, and judges it. */
export class ClusterPoller {
  readonly #options: ClusterPollerOptions;
  /** The last answers, by address. */
  readonly #answers = new Map<string, NodeAnswer>();
  /** For RAFT.OPTIONS HASHES: the random `run_id` of the first node that has answered. */
  #hashKey = "";
  #mayReadHashes = true;

  constructor(options: ClusterPollerOptions) {
    this.#options = options;
  }

  /** Those of the last poll. They may hold passwords, so they are no part of a view. */
  get answers(): readonly NodeAnswer[] {
    return [...this.#answers.values()];
  }

  /**
   * Polls all nodes now. Rates cover the time since the last poll. Never fails: a node that does not answer is shown as such. It
   * starts with the first of `members`, if the caller knows any.
   */
  async poll(members: readonly Address[] = []): Promise<ClusterView> {
    const known = [...[...this.#answers.values()].map(({ address }) => address), ...members];
    const first = await this.#answerOf(members[0] ?? this.#options.start);
    const named = first.peers;
    const others = new Map<string, Address>();
    // If the first node does not answer, the addresses of the last poll are used.
    for (const address of [
      ...named.map((member) => member.address),
      ...(first.problem === null ? [] : known),
    ])
      others.set(formatAddress(address), address);
    others.delete(formatAddress(first.address));
    const asked = await Promise.all([...others.values()].map((address) => this.#answerOf(address)));
    // A member that is listed at the first node's address cannot answer there.
    const hidden = named.filter(
      ({ address, id }) =>
        formatAddress(address) === formatAddress(first.address) &&
        String(id) !== first.info.get("raft_node_id"),
    );
    const answers = [
      first,
      ...asked.map((answer) => ofMember(answer, named, first)),
      ...hidden.map(() => ofMember(first, hidden, first)),
    ];
    const all = first.problem === null ? answers : await this.#withWitnesses(answers);
    return this.#compare(await Promise.all(all.map((answer) => this.#withPing(answer, all))));
  }

  /** Asks a node that has timed out for a small reply, unless another node has a reason for its silence. */
  async #withPing(answer: NodeAnswer, all: readonly NodeAnswer[]): Promise<NodeAnswer> {
    const isExplained = all.some(({ info, peers }) => {
      const member = memberAt(peers, answer.address);
      const isBusy = info.get("raft_leader_busy") !== "" && info.get("raft_leader_id") === String(member?.id);
      return isBusy || member?.isLinked === false;
    });
    if (answer.problem !== "timed out" || isExplained) return answer;
    if ((await this.#options.ask(answer.address, ["PING"])).kind === "unreachable") return answer;
    // The node may have been busy until now.
    const again = await this.#answerOf(answer.address);
    return again.problem === "timed out" ? { ...again, answersPing: true } : again;
  }

  /** Adds the witnesses that these nodes list. The caller of `poll` does not know them, because CLUSTER SHARDS leaves them out. */
  async #withWitnesses(answers: readonly NodeAnswer[]): Promise<readonly NodeAnswer[]> {
    const lister = answers.find(({ peers }) => peers.length > 0);
    if (lister === undefined) return answers;
    const asked = new Set(answers.map(({ address }) => formatAddress(address)));
    const missing = lister.peers.filter(
      ({ address, kind }) => kind.isWitness && !asked.has(formatAddress(address)),
    );
    const more = await Promise.all(missing.map(({ address }) => this.#answerOf(address)));
    return [...answers, ...more.map((answer) => ofMember(answer, missing, lister))];
  }

  #compare(answers: readonly NodeAnswer[]): ClusterView {
    const leader = answers.find(({ info }) => info.get("raft_role") === "leader");
    const leaderIndex = leader === undefined ? null : numberOf(leader.info.get("raft_current_index"));
    const before = new Map(this.#answers);
    this.#answers.clear();
    const members = answers.flatMap(({ peers }) => peers);
    const nodes = answers.map((answer) => {
      const name = formatAddress(answer.address);
      this.#answers.set(name, answer);
      const view = nodeView(answer, before.get(name), leaderIndex);
      if (answer.problem === null) return view;
      const member = memberAt(members, answer.address);
      const id = member?.id ?? null;
      // The node refuses INFO, but the other nodes report whether it leads.
      const leads = answer.isRefusal && answers.some(({ info }) => info.get("raft_leader_id") === String(id));
      const kind = listedKind(member);
      return { ...view, ...kind, id, role: leads && !kind.isWitness ? "leader" : view.role };
    });
    nodes.sort((a, b) => Number(b.role === "leader") - Number(a.role === "leader"));
    return { nodes, findings: findingsIn(nodes, answers), elections: electionsIn(answers, nodes) };
  }

  async #answerOf(address: Address): Promise<NodeAnswer> {
    const { ask, clock, isEncrypted, readsSettings } = this.#options;
    const [askedAtMs, askedWallMs] = [clock.monotonicMs(), clock.wallMs()];
    const reply = await ask(address, question);
    const info = new InfoSections(textOf(reply));
    const answeredAtMs = clock.monotonicMs();
    const problem = problemOf(reply, info);
    const config = readsSettings && problem === null ? await ask(address, ["CONFIG", "GET", "*"]) : null;
    // The user may lack the permission.
    const settings =
      config?.kind === "array"
        ? new Map([...optionsIn(config), ...(await this.#hashesOf(address, info))])
        : null;
    const isRefusal = reply.kind === "error";
    const peers = membersIn(info.section("raft_general"), isEncrypted);
    return { address, problem, isRefusal, info, peers, settings, askedAtMs, askedWallMs, answeredAtMs };
  }

  /** Keyed hashes of the secrets of a node's links. A node that requires a token has no other, and INFO has the token's id. */
  async #hashesOf(address: Address, info: InfoSections): Promise<ReadonlyMap<string, string>> {
    const isKnown = rulesAt(Number(info.get("raft_feature_level"))).comparesPasswords;
    if (!isKnown || !this.#mayReadHashes || info.get("cluster_token_required") === "yes") return new Map();
    this.#hashKey ||= info.get("run_id");
    const reply = await this.#options.ask(address, ["RAFT.OPTIONS", "HASHES", this.#hashKey]);
    if (reply.kind === "error") this.#mayReadHashes = false;
    return optionsIn(reply);
  }
}

/** The answer from the address of a member that `lister` has named; none, if it is another node's. */
function ofMember(answer: NodeAnswer, members: readonly NamedMember[], lister: NodeAnswer): NodeAnswer {
  const there = members.filter(({ address }) => formatAddress(address) === formatAddress(answer.address));
  const field = (name: string): string => answer.info.get(name);
  const ids = there.map(({ id }) => id);
  const who = answer.problem === null ? strangerIn(field, lister.info.get("raft_dbid"), ids) : null;
  if (there.length === 0 || who === null) return answer;
  const problem = `${who} is at this address instead of node ${there[0]?.id}`;
  // Nothing else that it reports is about the member.
  const info = new InfoSections(`# raft_general\r\nraft_join_status:${field("raft_join_status")}\r\n`);
  return { ...answer, problem, isRefusal: false, info, peers: [], settings: null };
}

/**
 * Describes the node that has returned this INFO, if it is not the expected one. Returns null for one of the members `ids` of that cluster,
 * and for a member that does not run under an id at present.
 */
export function strangerIn(
  field: (name: string) => string,
  clusterId: string,
  ids: readonly number[],
): string | null {
  const id = Number(field("raft_node_id"));
  if (!(id > 0)) return ["uninitialized", "joining"].includes(field("raft_state")) ? emptyNodeText : null;
  if (field("raft_dbid") !== clusterId) return `node ${id} of another cluster`;
  return ids.includes(id) ? null : `node ${id}`;
}

function problemOf(reply: Awaited<ReturnType<Ask>>, info: InfoSections): string | null {
  if (reply.kind === "unreachable") return reply.reason;
  // Before a login a node takes no command with as many arguments as the question.
  if (reply.kind === "error")
    return reply.text.includes("unauthenticated")
      ? "NOAUTH Authentication required."
      : refusalForNode(reply.text);
  return info.get("raft_state") === "" ? notNodeProblem((name) => info.get(name)) : null;
}

export interface Election {
  readonly term: number;
  /** The address of the elected node; `node 7` if that is no longer a member. */
  readonly leader: string;
  /** Since 1970, by the clock of a node that has seen it. */
  readonly atSeconds: number;
}

/** The changes of leader that the nodes remember, the newest first. Each keeps the last ones that it has seen since its start. */
function electionsIn(
  answers: readonly NodeAnswer[],
  nodes: readonly Pick<NodeView, "id" | "address">[],
): readonly Election[] {
  const addresses = new Map(nodes.map(({ id, address }) => [String(id), address]));
  const byTerm = new Map<number, Election>();
  for (const { info } of answers)
    for (const value of info.section("raft_leaders").values()) {
      const change = partsOf(value);
      const term = numberOf(change.get("term") ?? "");
      const id = change.get("id") ?? "";
      if (term === null || byTerm.has(term)) continue;
      const leader = addresses.get(id) ?? `node ${id}`;
      byTerm.set(term, { term, leader, atSeconds: numberOf(change.get("since") ?? "") ?? 0 });
    }
  return [...byTerm.values()].sort((a, b) => b.term - a.term);
}
