// A link that this node opens to another and keeps open: after a failure it tries again, with pauses that grow.
//
//   disconnected ──► resolving ──► connecting ──► connected
//        ▲    ▲ pause    │             │               │
//        │    └──── connect_error ◄────┘               │
//        └─────────────── pause ◄──────────────────────┘
//
// It dials where the cluster has listed the other node. One that says in its own hello that it is reached elsewhere is
// tried there too, in turn, while the listed address is silent: it may have moved, and what the cluster needs to list it
// anew may have to pass this link.

import type { Timer } from "../base/clock.ts";
import { isIpAddress } from "../base/ip-address.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { Connection, ConnectionHandlers } from "./connection.ts";
import type { Frame } from "./frame.ts";
import { Handshake } from "./handshake.ts";
import type { HandshakeOwner } from "./handshake.ts";
import type { Speaker } from "./heartbeats/heartbeat-thread.ts";
import {
  addressSaid,
  levelDemanded,
  levelOfVersion,
  peerVersionOf,
  refusals,
  versionSpoken,
  addressText,
  duplicateAddress,
  isSameAddress,
} from "./hello.ts";
import type { Channel, Hello, PeerAddress } from "./hello.ts";
import { Link } from "./link.ts";
import type { MemberAddresses } from "./member-addresses.ts";
import type { LinkOwner } from "./link.ts";
import type { PeerTrace } from "./peer-trace.ts";
import type { LinkEnvironment } from "./transport-options.ts";

/** The words of RedisRaft's INFO. */
export type LinkState = "disconnected" | "resolving" | "connecting" | "connected" | "connect_error";

export interface OutgoingOwner {
  /** Shared by all links to the other node. */
  readonly trace: PeerTrace;
  opened(link: OutgoingLink): void;
  /** The link was open and is not any more; a new attempt follows by itself. */
  lost(link: OutgoingLink): void;
  /** A frame came in; it is valid during the call. An error text closes the link. */
  frame(link: OutgoingLink, frame: Frame): string | null;
  /** The other node says that this one is no longer a member of the cluster. */
  refusedAsRemoved(link: OutgoingLink): void;
  /** The other node says that another process with this node's id answers at `address`. */
  refusedAsDuplicate(address: string): void;
}

const pauseMsMax = 1000;
/** While nothing listens at the address. An empty node that starts there with `init` waits a little longer for this link's call. */
export const refusedPauseMsMax = 250;
/** How a node answers that does not belong to a cluster (yet). */
const notYetPrefix = "NOCLUSTER";

export class OutgoingLink implements HandshakeOwner, LinkOwner {
  readonly channel: Channel;
  readonly #environment: LinkEnvironment;
  readonly #addresses: MemberAddresses;
  readonly #owner: OutgoingOwner;
  /** Of the last attempt. */
  #dialled: PeerAddress;
  #triesClaimed = false;
  #state: LinkState = "disconnected";
  #handshake: Handshake | null = null;
  /** Of the peer protocol, in the attempt under way. */
  #version = 0;
  #namesProcess = false;
  /** `#offeredLevel` when that attempt began. */
  #lastOffer = 0;
  /** The level at which the other node has said that the cluster runs; this node may not have that entry yet. */
  #demandedLevel = 0;
  #link: Link | null = null;
  #retry: Timer | null = null;
  #stopped = false;
  /** Attempts since the last frame was heard. */
  #failures = 0;
  /** The last one at each address. */
  readonly #lastFailures = new Map<string, string>();
  /** At the other end of the open link; "" if it has named none. */
  process = "";
  /** Why the last attempt has failed; "" once one has succeeded. */
  lastFailure = "";
  /** Attempts that failed, and that succeeded. */
  connectErrors = 0;
  connectOks = 0;
  /** When the link was last opened, on the monotonic clock; null for never. */
  lastConnectedMs: number | null = null;
  /** The same for when it was last lost. */
  lastLostMs: number | null = null;

  constructor(
    environment: LinkEnvironment,
    addresses: MemberAddresses,
    channel: Channel,
    owner: OutgoingOwner,
  ) {
    this.#environment = environment;
    this.#addresses = addresses;
    this.#dialled = addresses.listed;
    this.channel = channel;
    this.#owner = owner;
    this.#attempt();
  }

  get state(): LinkState {
    return this.#state;
  }

  /** Of the peer protocol on the open link. */
  get version(): number {
    return this.#version;
  }

  /** The open link, or null while there is none. */
  get link(): Link | null {
    return this.#link !== null && this.#link.usable ? this.#link : null;
  }

  /** Where the link leads, or the last attempt did. */
  get address(): PeerAddress {
    return this.#dialled;
  }

  /** Whether the link is open to the address where the other node is listed. */
  get isWhereListed(): boolean {
    return this.link !== null && this.#dialsListed;
  }

  get #dialsListed(): boolean {
    return isSameAddress(this.#dialled, this.#addresses.listed);
  }

  /**
   * `addresses` has changed. The link stays if it leads to one of the two addresses; otherwise it is reopened at once,
   * without a word to the owner about the end of the old one.
   */
  addressesChanged(): void {
    if (this.#stopped) return;
    const { claimed } = this.#addresses;
    const isAtClaimed = claimed !== null && isSameAddress(this.#dialled, claimed);
    if (this.#link !== null && (isAtClaimed || this.#dialsListed)) return;
    // An attempt is under way there already.
    if (this.#handshake !== null && isAtClaimed) return;
    this.#link?.discard();
    this.#link = null;
    this.#lastFailures.clear();
    this.#triesClaimed = claimed !== null;
    this.#retry?.cancel();
    this.#handshake?.abandon();
    this.#attempt();
  }

  /** This node's hello has changed. An attempt that is under way has the old one too, so it starts over. */
  reopen(reason: string): void {
    this.link?.breakSoon(reason);
    if (this.#handshake === null || this.#stopped) return;
    this.#handshake.abandon();
    this.#attempt();
  }

  /** The other node is running. If earlier failures have made the pause before the next attempt long, it becomes the shortest. */
  shortenPause(): void {
    if (this.#retry === null || this.#link !== null || this.#failures <= 1) return;
    this.#retry.cancel();
    this.#failures = 0;
    this.#pause();
  }

  /** Opens the link anew if it has told another level than it would now, without a word to the owner about the end of the old one. */
  renewOffer(): void {
    if (this.#link === null || this.#lastOffer === this.#offeredLevel) return;
    this.#link.discard();
    this.#link = null;
    this.#attempt();
  }

  /** The leader raises the cluster's level by what the control links tell. */
  get #offeredLevel(): number {
    const { featureLevel, allowedLevel, clusterLevel } = this.#environment;
    const allowed = this.channel === "control" ? (allowedLevel?.() ?? featureLevel) : featureLevel;
    if (allowed >= featureLevel) return featureLevel;
    return Math.min(featureLevel, Math.max(allowed, clusterLevel(), this.#demandedLevel));
  }

  /** Closes the link for good, without a word to its owner. */
  stop(): void {
    this.#stopped = true;
    this.#state = "disconnected";
    this.#retry?.cancel();
    this.#handshake?.abandon();
    this.#link?.discard();
    this.#link = null;
  }

  resolved(): void {
    this.#state = "connecting";
  }

  succeeded(connection: Connection, process: string): ConnectionHandlers {
    const { clock, options, logger, heartbeats } = this.#environment;
    this.#handshake = null;
    this.#state = "connected";
    this.#lastFailures.clear();
    this.connectOks++;
    this.process = process;
    this.lastFailure = "";
    this.#addresses.isClaimedAnswering = !this.#dialsListed;
    if (this.#dialsListed) this.#addresses.answered(clock.monotonicMs());
    this.lastConnectedMs = clock.monotonicMs();
    const { frameBytesMax } = options;
    const { trace } = this.#owner;
    const speaker = this.#speakerBeside(connection);
    const link = new Link(
      connection,
      { clock, frameBytesMax, heartbeats, speaker, trace, version: this.#version },
      this,
    );
    this.#link = link;
    logger.verbose(`${this.#name} connected`);
    this.#owner.opened(this);
    return link;
  }

  /** One for all links to the other node, since it speaks on a link of its own; null where it can do so on each. */
  #speakerBeside({ isEncrypted, remoteAddress }: Connection): Speaker | null {
    const { heartbeats, options } = this.#environment;
    const isKnown = rulesAt(levelOfVersion(this.#version)).hasHeartbeatLinks;
    if (heartbeats === undefined || isEncrypted !== true || this.channel !== "control" || !isKnown)
      return null;
    return heartbeats.speakerBeside({
      ...this.#dialled,
      address: remoteAddress,
      hello: this.#helloFor("heartbeats"),
      credentials: options.credentials,
      timeoutMs: options.connectionTimeoutMs,
    });
  }

  failed(reason: string): void {
    this.#handshake = null;
    if (!this.#dialsListed) this.#addresses.isClaimedAnswering = false;
    // An attempt elsewhere could last longer than an empty node at the listed address waits for this link's call.
    const staysAtListed = this.#isCalling(reason) && !this.#addresses.isClaimedAnswering;
    this.#triesClaimed = !this.#triesClaimed && !staysAtListed;
    if (reason === refusals.arguments && this.#namesProcess) return this.#attempt(this.#version, false);
    this.lastFailure = reason;
    if (this.#dialsListed) this.#addresses.failed();
    if (reason.startsWith(notYetPrefix)) return this.#notYet(reason);
    this.#demandedLevel = Math.max(this.#demandedLevel, levelDemanded(reason) ?? 0);
    if (this.#offeredLevel > this.#lastOffer) return this.#attempt();
    const spoken = versionSpoken(reason) ?? this.#version;
    if (spoken < this.#version && spoken >= peerVersionOf(1)) return this.#speakOlder(spoken);
    this.#refused(reason);
  }

  /** The other node is of an older build, and no worse for it unless the cluster has gone on already. */
  #speakOlder(version: number): void {
    const level = levelOfVersion(version);
    const needed = this.#environment.clusterLevel();
    if (level < needed)
      this.#refused(`its vlot has feature level ${level}, the cluster needs ${needed}: upgrade it`);
    else this.#attempt(version, rulesAt(level).comparesMembers);
  }

  #refused(reason: string): void {
    this.#state = "connect_error";
    this.connectErrors++;
    // One line for each new reason, not one for every attempt of a long outage.
    const { logger } = this.#environment;
    const where = addressText(this.#dialled);
    if (reason === this.#lastFailures.get(where)) logger.debug(`${this.#name} cannot connect: ${reason}`);
    else logger.notice(`${this.#name} cannot connect: ${reason}`);
    this.#lastFailures.set(where, reason);
    this.#pause();
    if (reason === refusals.removed) this.#owner.refusedAsRemoved(this);
    const duplicate = duplicateAddress(reason);
    if (duplicate !== null) this.#owner.refusedAsDuplicate(duplicate);
  }

  /** The other node has been added and is about to take up its place: nothing is wrong. */
  #notYet(reason: string): void {
    this.#state = "disconnected";
    this.#environment.logger.verbose(`${this.#name} is waiting: ${reason}`);
    this.#pause();
  }

  frame(frame: Frame): string | null {
    this.#failures = 0;
    return this.#owner.frame(this, frame);
  }

  closed(reason: string): void {
    if (this.#link !== null && this.#dialsListed) this.#addresses.answered(this.#link.lastHeardMs);
    this.#link = null;
    this.#state = "disconnected";
    this.lastLostMs = this.#environment.clock.monotonicMs();
    this.#environment.logger.notice(`${this.#name} lost: ${reason}`);
    this.#pause();
    this.#owner.lost(this);
  }

  /** Whether, after this failure, the link has to reach a node that starts there within `refusedPauseMsMax`. */
  #isCalling(failure: string): boolean {
    return this.channel === "bulk" && failure.includes("ECONNREFUSED");
  }

  get #name(): string {
    return `Link to node ${this.#addresses.listed.id} (${addressText(this.#dialled)}, ${this.channel})`;
  }

  /** Every attempt begins with the newest version: the other node may have been upgraded since the last one. */
  #attempt(version = peerVersionOf(this.#offeredLevel), namesProcess = true): void {
    const { listed, claimed, isListedSilent } = this.#addresses;
    const { host, port } = this.#triesClaimed && claimed !== null && isListedSilent ? claimed : listed;
    this.#namesProcess = namesProcess && this.#environment.process !== undefined;
    this.#retry = null;
    this.#dialled = { host, port };
    this.#version = version;
    this.#lastOffer = this.#offeredLevel;
    this.#state = isIpAddress(host) ? "connecting" : "resolving";
    this.#handshake = new Handshake(this.#environment, { host, port }, this.#helloFor(this.channel), this);
  }

  #helloFor(channel: Channel): Hello {
    const { clusterId, nodeId, options, process } = this.#environment;
    const address = options.advertisedAddress;
    return {
      version: this.#version,
      clusterId,
      from: nodeId,
      to: this.#addresses.listed.id,
      channel,
      ...(address === null ? {} : { address: addressSaid(address, options.tlsPort, channel) }),
      ...(this.#namesProcess ? { process: process!.name, clusterName: options.clusterName } : {}),
    };
  }

  /**
   * Tries again after a pause: between the reconnect interval and a limit that doubles up to a second, at random, so
   * that nodes that lost each other together do not come back in step.
   */
  #pause(): void {
    if (this.#stopped) return;
    const { clock, random, options } = this.#environment;
    const first = options.reconnectIntervalMs;
    const limit = Math.max(first, this.#isCalling(this.lastFailure) ? refusedPauseMsMax : pauseMsMax);
    const longest = Math.min(first * 2 ** Math.min(this.#failures, 20), limit);
    this.#failures++;
    this.#retry = clock.after(first + random.below(longest - first + 1), () => this.#attempt());
  }
}
