// A member that is reached at another address than before keeps its id, its vote and its data: it has the cluster list it
// at the new one.
//
// At each start, and when it has found a better address (reachability.ts), it compares where it is reached now (advertised-address.ts)
// with where the configuration lists it.
// When they differ it asks for one change of membership (`RAFT.NODE MOVE`), as a client of every node that it knows of, until
// the configuration says so; a leader makes the change itself. Meanwhile links are made all the same: its hello says where
// it is, and the others try that address too (peer/outgoing-link.ts).
//
// Before any of this, address-claim.ts has made sure that the node is not a copy of one that still runs.
//
// When all nodes have moved at once no address in the log leads anywhere. Then the option `join` may name new ones:
// whoever is asked to list a node elsewhere also tries it there, though it may know no leader to pass the wish on to.

import { Backoff } from "../../base/backoff.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { Network } from "../../peer/connection.ts";
import type { TransportOptions } from "../../peer/transport-options.ts";
import type { Identity } from "../../storage/notes/identity.ts";
import type { Raft } from "../../raft/raft.ts";
import type { Administration } from "./administration.ts";
import type { MemberWithLinks } from "./majority.ts";
import { namedOthers } from "../configured.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import { Joiner } from "./join.ts";

/** Where a node is reached now that was reached at `before`; null for one that belongs to no cluster yet. */
export type Advertised = (before: Address | null) => Address;

/** The hosts that a node may announce in place of that one. Left out where a machine has one address. */
export type AnnounceableHosts = () => readonly string[];

/** The member that may have moved. */
export interface MovedMember extends MemberWithLinks {
  readonly raft: Raft;
  readonly administration: Administration;
}

export interface RelocationOptions {
  readonly member: MovedMember;
  /** Its address, where the node was reached when it joined, counts as long as there is no log. */
  readonly identity: Identity;
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Network;
  readonly advertised: Advertised;
  readonly announceableHosts?: AnnounceableHosts | undefined;
  /** Whose hellos are to say where the node is reached. */
  readonly links: TransportOptions;
}

/** Two nodes that swap their addresses need less time, in election timeouts. */
const swapTimeouts = 5;

export class Relocation {
  readonly #backoff = new Backoff("call");
  readonly #options: RelocationOptions;
  /** Runs while the node is not listed where it is. */
  #timer: Timer | null = null;
  /** Where the cluster is to list it; "" when it does. */
  #wanted = "";
  #wantedSinceMs = 0;
  /** Those that have yet to answer: one that is dead holds up no other. */
  readonly #asked = new Map<string, Joiner>();
  /** What each said last. */
  readonly #reasons = new Map<string, string>();
  #stopped = false;
  /** Takes the place of the host that the options and the machine give. */
  #foundHost: string | null = null;
  #announced: Address | null = null;

  constructor(options: RelocationOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    for (const joiner of this.#asked.values()) joiner.cancel();
  }

  /** Where this node is reached now; null when it is no member any more. */
  get address(): Address | null {
    return this.#listed === null ? null : (this.#announced ??= this.#addressAfter(this.#listed));
  }

  /** Where this node was when it joined. */
  get originalAddress(): Address {
    return this.#options.identity.address;
  }

  /** The cluster does not list this node's address yet. */
  get isMoving(): boolean {
    return this.#wanted !== "";
  }

  /** `moveTo` has been called. */
  get hasMoved(): boolean {
    return this.#foundHost !== null;
  }

  /** Announces `host` from now on. */
  moveTo(host: string): void {
    this.#foundHost = host;
    this.update();
    this.#options.member.transport.reopenLinks("this node announces a new address");
  }

  #addressAfter(listed: Address): Address {
    const { advertised, announceableHosts } = this.#options;
    const address = advertised(listed);
    // If the listed host vanishes under a running node, reachability.ts finds the next one: the default may not lead to the other nodes.
    const isKept = this.#announced?.host === listed.host && (announceableHosts?.().length ?? 0) > 0;
    return { ...address, host: this.#foundHost ?? (isKept ? listed.host : address.host) };
  }

  /** The address that this node announces, if the cluster has kept another member listed there; otherwise null. */
  get takenAddress(): string | null {
    const { clock, config, member } = this.#options;
    if (clock.monotonicMs() - this.#wantedSinceMs < swapTimeouts * config.get("election-timeout"))
      return null;
    const isTaken = member.members.some(
      (each) => each.id !== member.id && formatAddress(each) === this.#wanted,
    );
    return isTaken ? this.#wanted : null;
  }

  /** To be called at the start and whenever the membership has changed. */
  update(): void {
    const listed = this.#listed;
    if (this.#stopped || listed === null) return;
    const { links, logger, clock } = this.#options;
    const address = this.#addressAfter(listed);
    this.#announced = address;
    const before = this.#wanted;
    const wanted = formatAddress(address);
    links.advertisedAddress = wanted;
    const isListed = wanted === formatAddress(listed);
    this.#wanted = isListed ? "" : wanted;
    const isOriginal = wanted === formatAddress(this.#options.identity.address);
    links.place = isListed ? (isOriginal ? "original" : "moved") : "moving";
    if (isListed) {
      if (before !== "") logger.notice(`The cluster has updated this node's address to ${wanted}`);
      this.#timer?.cancel();
      this.#timer = null;
      this.#reasons.clear();
      return;
    }
    if (wanted !== before) {
      this.#wantedSinceMs = clock.monotonicMs();
      const old = formatAddress(listed);
      logger.notice(`This node's address changed from ${old} to ${wanted}; notifying the cluster`);
    }
    // Not at once the first time, as this is called in the middle of things.
    this.#timer ??= clock.after(this.#backoff.pauseAfter(before === ""), () => {
      this.#timer = null;
      this.#ask();
      this.update();
    });
  }

  /** Where the cluster has this node; null when it is no member any more. */
  get #listed(): Address | null {
    const { member, identity } = this.#options;
    return (
      member.members.find(({ id }) => id === member.id) ??
      (member.members.length === 0 ? identity.address : null)
    );
  }

  #ask(): void {
    const { member, config } = this.#options;
    const listed = this.#listed;
    if (listed === null) return;
    const self = this.#addressAfter(listed);
    if (member.raft.role === "leader") {
      member.administration.moveNode(member.id, self, (result) => {
        if ("error" in result) this.#note("this node", result.error);
      });
      return;
    }
    for (const address of [...member.members, ...namedOthers(config, self)]) {
      const isSelf = "id" in address && address.id === member.id;
      if (!isSelf && !this.#asked.has(formatAddress(address))) this.#askAt(address, self, listed);
    }
  }

  #askAt({ host, port }: Address, self: Address, formerAddress: Address): void {
    const { member, identity, config } = this.#options;
    const name = formatAddress({ host, port });
    const joiner = new Joiner(
      {
        ...this.#options,
        credentials: credentialsOf(config),
        request: ["RAFT.NODE", "MOVE", String(member.id), formatAddress(self), identity.clusterId],
        featureLevel: null,
        nodeId: member.id,
        addresses: [{ host, port }],
        formerAddress,
        // Once: who leads may change meanwhile, perhaps to this node.
        timeoutMs: 0,
      },
      (result) => {
        this.#asked.delete(name);
        if (result.kind === "failed") this.#note(name, result.reason);
      },
    );
    this.#asked.set(name, joiner);
  }

  #note(name: string, reason: string): void {
    if (this.#reasons.get(name) === reason || this.#wanted === "") return;
    this.#reasons.set(name, reason);
    this.#options.logger.notice(
      `The cluster has not yet updated this node's address to ${this.#wanted}: ${reason}`,
    );
  }
}
