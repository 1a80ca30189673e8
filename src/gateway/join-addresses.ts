// Finds out which cluster the addresses of `join` belong to. An address may have passed to another cluster, so the gateway serves only
// while all that answer agree. Once most of them have agreed, it stays with that cluster for as long as it reaches any member.
// If none of them answers at the start, it asks the members that it remembers, which have to be of the same shards as before.
//
// The link to an address is closed as soon as it has answered: the node may have only one free place, which the link to the member needs.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { addressesOf, findSharedNames } from "../node/membership/join-addresses.ts";
import type { Network } from "../peer/connection.ts";
import { isRefusedUser } from "../peer/refused-logins.ts";
import { type RemoteShardLinks, unneeded } from "../peer/remote-shard-links.ts";
import { noNode } from "../raft/types.ts";
import { gatewayErrors } from "../resp/gateway-errors.ts";
import { addressParts } from "../shard-state/remote-shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { KnownMembers } from "./known-members.ts";
import type { MemberView } from "./protocol.ts";

/** What the gateway is to do. `problem` says why it serves nothing, or would not serve what the addresses lead to; "" for no reason. */
export interface JoinVerdict {
  readonly kind: "serve" | "wait" | "start over";
  readonly problem: string;
}

export interface JoinAddressesOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly network: Network;
  readonly links: () => RemoteShardLinks;
  readonly knownMembers?: KnownMembers | undefined;
  /** Whether the shard belongs to the cluster that the gateway follows. */
  readonly isOwn: (shardId: ShardId) => boolean;
}

interface Seed {
  readonly address: string;
  /** It is that of a remembered member, and not in `join`. */
  readonly isRemembered: boolean;
  /** Null while the address has not answered. */
  answer: Pick<MemberView, "clusterName" | "shardId"> | null;
  /** When the address is to be asked again, on the monotonic clock. */
  askAtMs: number;
}

const resolveIntervalMs = 1000;
const askIntervalMs = 1000;

/** One for each `ClusterLinks`. */
export class JoinAddresses {
  /** The last value of `join` that has led to the cluster which is served; "" before that. */
  provenJoin = "";
  readonly #options: JoinAddressesOptions;
  /** By link. */
  #seeds = new Map<number, Seed>();
  /** The addresses of the names in `join` that have several; null before they are known. */
  #further: readonly Address[] | null = null;
  #resolveAtMs = 0;
  #firstAnswerMs = Infinity;
  /** The `cluster-name` of the cluster that is served; null before that. */
  #servedName: string | null = null;
  #isConfirmed = false;

  constructor(options: JoinAddressesOptions) {
    this.#options = options;
  }

  /** Why each address has failed; "" for those that have not. */
  get failures(): readonly string[] {
    return Array.from(this.#seeds.keys(), (link) => this.#options.links().failureOf(link));
  }

  has(link: number): boolean {
    return this.#seeds.has(link);
  }

  /** Returns false if the view is of a cluster with another name than the gateway's `cluster-name`. */
  take(link: number, view: MemberView): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    Object.assign(this.#seeds.get(link)!, { answer: view, askAtMs: nowMs + askIntervalMs });
    if (this.#hasOtherName(view)) return false;
    this.#firstAnswerMs = Math.min(this.#firstAnswerMs, nowMs);
    return true;
  }

  /** Opens and closes the links to the addresses. `isLinked`: a member of the home is heard. */
  update(isLinked: boolean): JoinVerdict {
    const { clock, config, knownMembers } = this.#options;
    const links = this.#options.links();
    const before = this.#seeds;
    // After SIGHUP, the members are remembered for the new `join` only if that leads to them.
    const isJoinNew = knownMembers !== undefined && this.provenJoin !== config.text("join");
    const isSettled = isLinked && this.#isConfirmed && !isJoinNew;
    const seeds = new Map<number, Seed>();
    const add = (address: Address, clusterId: ShardId): void => {
      const link = links.numberOf({ clusterId, id: noNode, ...address });
      const isRemembered = clusterId !== "";
      seeds.set(
        link,
        before.get(link) ?? { address: formatAddress(address), isRemembered, answer: null, askAtMs: 0 },
      );
    };
    for (const address of isSettled ? [] : this.#addresses()) add(address, "");
    const hasFailed = ([link, { answer }]: readonly [number, Seed]): boolean =>
      answer === null ? links.failureOf(link) !== "" : this.#hasOtherName(answer);
    if (this.#servedName === null && this.#further !== null && seeds.entries().every(hasFailed))
      for (const { address, shardId } of knownMembers?.recall(config.text("join")) ?? [])
        add(addressParts(address), shardId);
    this.#seeds = seeds;
    for (const link of before.keys()) if (!this.#seeds.has(link)) links.linkOf(link)?.breakSoon(unneeded);
    for (const [link, seed] of this.#seeds) {
      if (clock.monotonicMs() >= seed.askAtMs) links.open(link);
      const failure = links.failureOf(link);
      if (failure !== "" && failure !== gatewayErrors.tooManyLinks) seed.answer = null;
    }
    return isSettled ? { kind: "serve", problem: "" } : this.#verdict(isLinked);
  }

  #verdict(isLinked: boolean): JoinVerdict {
    const { clock, config, isOwn } = this.#options;
    const { failures } = this;
    const seeds = [...this.#seeds.values()];
    const named = seeds.filter(({ answer }) => answer !== null && !this.#hasOtherName(answer));
    const own = named.filter(({ answer }) => isOwn(answer!.shardId));
    const others = named.filter((seed) => !own.includes(seed));
    const isMost = ({ length }: readonly Seed[]): boolean => 2 * length > seeds.length;
    const isOpen =
      this.#further === null || seeds.some(({ answer }, at) => answer === null && failures[at] === "");
    const hasServed = this.#servedName !== null;
    const problem = problemOf(seeds, { own, others }, config.get("cluster-name"));
    if (own.length === 0 && others.length > 0 && !(hasServed && isLinked)) {
      const isSuccessor =
        isMost(others) && others.every(({ answer }) => (answer!.clusterName ?? "") === this.#servedName);
      if (!hasServed || isSuccessor) return { kind: "start over", problem };
    }
    if (own.length > 0 && others.length === 0) this.provenJoin = config.text("join");
    if (own[0]?.isRemembered === true) {
      this.#servedName = own[0].answer!.clusterName ?? "";
      this.#isConfirmed = true;
      this.provenJoin = config.text("join");
      this.#options.logger.notice(
        `No address of join answers; using the remembered member ${own[0].address}`,
      );
      return { kind: "serve", problem: "" };
    }
    if (this.#isConfirmed) return { kind: "serve", problem };
    if (others.length > 0)
      return { kind: hasServed && own.length > 0 ? "start over" : hasServed ? "serve" : "wait", problem };
    const isPatient =
      !isMost(own) || clock.monotonicMs() - this.#firstAnswerMs < config.get("response-timeout");
    // An open cluster may have taken the address of one that refuses the gateway's login.
    const isRefused = failures.filter(isRefusedUser).length >= own.length;
    if (!hasServed && (isRefused || (isOpen && isPatient))) return { kind: "wait", problem };
    this.#servedName ??= own[0]!.answer!.clusterName ?? "";
    this.#isConfirmed = isMost(own) || (own.length > 0 && own.every(({ answer }) => this.#isPinned(answer!)));
    const isDoubtful = !this.#isConfirmed && isLinked && own.length > 0;
    return {
      kind: "serve",
      problem: isDoubtful
        ? `too few addresses of join confirm it: ${listOf(seeds)}. Set cluster-name to be sure`
        : problem,
    };
  }

  #isPinned({ clusterName }: Pick<MemberView, "clusterName">): boolean {
    return clusterName !== "" && clusterName === this.#options.config.get("cluster-name");
  }

  /** A node below feature level 18 does not tell its name. */
  #hasOtherName({ clusterName }: Pick<MemberView, "clusterName">): boolean {
    const wanted = this.#options.config.get("cluster-name");
    return wanted !== "" && (clusterName ?? wanted) !== wanted;
  }

  #addresses(): readonly Address[] {
    const { clock, config, network } = this.#options;
    if (clock.monotonicMs() >= this.#resolveAtMs) {
      this.#resolveAtMs = Infinity;
      findSharedNames(network, config.get("join"), config.get("connection-timeout"), (names) => {
        this.#further = addressesOf(names);
        this.#resolveAtMs = clock.monotonicMs() + resolveIntervalMs;
      });
    }
    return [...config.get("join"), ...(this.#further ?? [])];
  }
}

function listOf(seeds: readonly Seed[]): string {
  return seeds
    .map(({ address, answer }) => {
      if (answer === null) return `${address} has not answered`;
      const name = (answer.clusterName ?? "") === "" ? "" : ` named ${JSON.stringify(answer.clusterName)}`;
      return `${address} belongs to ${answer.shardId}${name}`;
    })
    .join(", ");
}

function problemOf(
  seeds: readonly Seed[],
  { own, others }: { readonly own: readonly Seed[]; readonly others: readonly Seed[] },
  wantedName: string,
): string {
  const list = listOf(seeds);
  if (own.length > 0 && others.length > 0)
    return `the addresses of join belong to different clusters: ${list}. Correct join, or set cluster-name`;
  if (others.length > 0)
    return `join leads to another cluster: ${list}. To use that one, restart the gateway`;
  if (own.length > 0 || seeds.every(({ answer }) => answer === null)) return "";
  return `no address of join has the cluster-name ${JSON.stringify(wantedName)}: ${list}`;
}
