// The invariants of a virtual world, checked after each step of each of its processes and whenever something leaves one:
// what the numbers in violation.ts promise. It sees the nodes themselves, what their disks would keep, and the wire, and
// remembers what they have shown; a promise that does not hold is thrown as a `Violation`.
//
//     const invariants = new WorldInvariants(world);      // as VirtualWorld does, before it has any machine
//     world.observers.push(invariants);
//     …
//     invariants.checkAtRest();                           // as its settle() does
//
//    steps  ──► WatchedNode ──┬─► ClusterInvariants (src/raft): 1, 2, 4, 5, 7, 9, 10
//    frames ──► MessageWatch ─┤   KnownLog: 3    ReferenceState: 7, 8, 9    Stability: 19
//    bytes of clients ──► ClientWatch: 7, 11     DurableLog, DurableHardState: 2, 7, 12    SnapshotWatch: 9
//                                                WitnessWatch: 21
//
// It costs as much as has changed since the last look, and nothing that happens depends on it.

import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { planForSkips } from "../../../src/state-machine/skipped-commands.ts";
import type { ClusterMember } from "../../../src/node/member/cluster-member.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import { FrameParser, frameType } from "../../../src/peer/frame.ts";
import { decodeMessage } from "../../../src/peer/message-codec.ts";
import { requestsIn, responsesIn } from "../../peer/frame-items.ts";
import type { Message } from "../../../src/raft/types.ts";
import type { ProcessEnd, StepObserver } from "../world/step-observer.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { VirtualNetwork } from "../world/virtual-network.ts";
import type { VirtualTime } from "../world/virtual-time.ts";
import { ClientWatch } from "./client-watch.ts";
import { ClusterRecord } from "./cluster-record.ts";
import { DeliveryWatch } from "./delivery-watch.ts";
import { loadedFrom } from "./snapshot-watch.ts";
import { MessageWatch } from "./message-watch.ts";
import { ReadIndexWatch } from "./read-index-watch.ts";
import type { ReferenceState } from "./reference-state.ts";
import { Violation, violationOf } from "./violation.ts";
import { WatchedNode } from "./watched-node.ts";
import { WorldHealth } from "./world-health.ts";

/** What of a world is watched. */
export interface WatchedWorld {
  readonly time: VirtualTime;
  readonly network: VirtualNetwork;
}

export interface SnapshotCounts {
  readonly made: number;
  readonly delivered: number;
  readonly installed: number;
}

const commands = new CommandTable(allCommands);
const frameBytesMax = 1 << 30;
const errorByte = 0x2d;

export class WorldInvariants implements StepObserver {
  readonly #time: VirtualTime;
  readonly #health: WorldHealth;
  readonly #messages: MessageWatch;
  readonly #clients: ClientWatch;
  readonly #readIndexes = new ReadIndexWatch();
  readonly #deliveries = new DeliveryWatch();
  readonly #clusters = new Map<string, ClusterRecord>();
  /** What the committed log of each cluster gives, by the cluster's id. */
  readonly committedStates = new Map<string, StateMachine>();
  readonly #machines = new Map<string, VirtualMachine>();
  readonly #nodes = new Map<string, WatchedNode>();
  /** Machines whose nodes were told to hold an election, and have neither entered a term since nor answered. */
  readonly #electionsAsked = new Set<string>();
  /** Thrown again after the step, should the code under test have caught it. */
  #failure: unknown = null;

  /** Begins to watch the wire; nothing may have been started. */
  constructor({ time, network }: WatchedWorld) {
    this.#time = time;
    this.#health = new WorldHealth(time, network);
    this.#messages = new MessageWatch(this.#health, () => time.nowMs);
    this.#clients = new ClientWatch({
      commands,
      nodeOn: (host) => this.#look(host),
      referencesBeside: ({ cluster }) => this.#referencesBeside(cluster),
      electionAsked: (host) => this.#electionsAsked.add(host),
      electionAnswered: (host) => this.#electionsAsked.delete(host),
    });
    network.frameTap = (from, to, frame) => this.#guard(() => this.#frameSent(from, to, frame));
    network.clientTap = {
      received: (end, bytes) => this.#guard(() => this.#clients.received(end, bytes)),
      answered: (end, bytes) => this.#guard(() => this.#clients.answered(end, bytes)),
    };
    network.linkTap = this.#health;
  }

  /** How much has been looked at, by kind: a history in which nothing was proves nothing. */
  get counts(): Readonly<
    Record<"messages" | "writes" | "reads" | "readIndexes" | "states" | "snapshots" | "termChanges", number>
  > {
    let states = 0;
    let snapshots = 0;
    let termChanges = 0;
    for (const { reference, stability } of this.#clusters.values()) {
      states += reference.comparisons;
      snapshots += reference.snapshots;
      termChanges += stability.looks;
    }
    return {
      messages: this.#messages.messages,
      writes: this.#clients.writes,
      reads: this.#clients.reads,
      readIndexes: this.#readIndexes.answers,
      states,
      snapshots,
      termChanges,
    };
  }

  /** Snapshots that nodes have put in force, their own and those of others, and that were sent to their last byte. */
  get snapshots(): SnapshotCounts {
    let made = 0;
    let installed = 0;
    for (const cluster of this.#clusters.values()) {
      made += cluster.snapshotsMade;
      installed += cluster.snapshotsInstalled;
    }
    return { made, delivered: this.#deliveries.ended, installed };
  }

  /** Ids of all clusters that its machines have been members of. */
  get clusterIds(): readonly string[] {
    return [...this.#clusters.keys()];
  }

  /** Leaders seen, each in its term. */
  get elections(): number {
    return [...this.#clusters.values()].reduce((sum, { elections }) => sum + elections, 0);
  }

  // ── Steps ───────────────────────────────────────────────────────────────────────────────────────────────────────

  started(machine: VirtualMachine): void {
    this.#machines.set(machine.name, machine);
    this.#health.disturbed(machine.name);
    this.stepped(machine);
  }

  stepped(machine: VirtualMachine): void {
    if (this.#failure !== null) throw this.#failure;
    this.#health.stepped(machine);
    this.#guard(() => this.#look(machine.name)?.lookAtStep());
  }

  stopped({ name }: VirtualMachine, _end: ProcessEnd): void {
    if (this.#failure !== null) throw this.#failure;
    this.#health.disturbed(name);
    this.#clients.stopped(name);
    this.#readIndexes.stopped(name);
    this.#electionsAsked.delete(name);
    this.#nodes.get(name)?.stopped();
    this.#nodes.delete(name);
  }

  diskChanged({ name }: VirtualMachine, _change: "damaged" | "wiped"): void {
    this.#health.disturbed(name);
    for (const { nodes, damaged } of this.#clusters.values()) {
      for (const node of nodes.values()) {
        if (node.name !== name) continue;
        damaged.add(node.id);
        node.noteDamage();
      }
    }
  }

  // ── At rest ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * All running members have applied all there is: their states equal what each one's own snapshot and log give, and what is
   * committed is on the disks of a majority, but for those that were damaged from outside. `names` limits it to those machines.
   */
  checkAtRest(names?: readonly string[]): void {
    for (const node of this.#nodes.values()) {
      const { member, cluster, name } = node;
      const { stateMachine } = member.replica;
      if (member.memberOf(node.id) === undefined || names?.includes(name) === false) continue;
      node.look();
      if (!node.isWitness) {
        cluster.reference.compareAtRest(stateMachine, name);
        this.#checkReplay(node);
      }
      this.#checkKept(node);
    }
  }

  #checkReplay({ member, name, disk }: WatchedNode): void {
    const { log, stateMachine } = member.replica;
    const replayed = new StateMachine(commands);
    const snapshot = member.snapshots.newest;
    if (snapshot !== null) replayed.restore(loadedFrom(disk, snapshot.path));
    for (let index = replayed.appliedIndex + 1; index <= stateMachine.appliedIndex; index++) {
      const entry = log.entry(index);
      replayed.beginEntry(entry, planForSkips(member.replica.guard.skips, index));
      if (entry.kind === "command") replayed.runBody(log.body(index));
    }
    if (stateDigest(replayed.keyspace) === stateDigest(stateMachine.keyspace)) return;
    if (snapshot === null)
      throw new Violation(8, `${name} has another state than a replay of its own log gives`);
    throw new Violation(
      9,
      `${name} has another state than its snapshot and a replay of its log behind that give`,
    );
  }

  #checkKept({ member, cluster }: WatchedNode): void {
    const index = cluster.invariants.committedIndex;
    const voters = member.raft.membership.members.filter(({ voting }) => voting);
    const kept = voters.filter(({ id }) => cluster.keeps(id, index));
    if (kept.length * 2 > voters.length) return;
    throw new Violation(
      7,
      `entry ${index}, committed, is on the disks of ${kept.length} of ${voters.length} voters`,
    );
  }

  // ── Looking ─────────────────────────────────────────────────────────────────────────────────────────────────────

  #look(name: string): WatchedNode | null {
    const machine = this.#machines.get(name);
    const process = machine?.process ?? null;
    const member = process?.node.member ?? null;
    if (machine === undefined || process === null || member === null) return null;
    let node = this.#nodes.get(name);
    if (node?.member !== member) {
      const cluster =
        this.#clusters.get(process.node.clusterId) ??
        this.#newCluster(process.node.clusterId, machine, member);
      cluster.invariants.restarted(member.id, cluster.nodes.get(member.id)?.hardStateAtEnd ?? null);
      cluster.confirmations.restarted(member.id);
      node = new WatchedNode(machine, process, member, cluster);
      this.#nodes.set(name, node);
      this.#health.noteElectionTimeout(node.electionTimeoutMs);
    }
    const { cluster } = node;
    if (node.hasLeftOffice) cluster.stability.leftOffice(node, this.#health, this.#time.nowMs);
    if (member.raft.currentTerm > cluster.stability.newestTerm) this.#lookAtTerm(node);
    node.look();
    return node;
  }

  #lookAtTerm(node: WatchedNode): void {
    const { cluster, name } = node;
    // It may do so without a word, having lost all links.
    if (this.#electionsAsked.delete(name)) cluster.stability.endsByWill(cluster.stability.newestTerm);
    const leaderId = cluster.invariants.leaderOf(cluster.stability.newestTerm);
    const leader = leaderId === undefined ? undefined : cluster.nodes.get(leaderId);
    cluster.stability.entered(node, leader, this.#health, this.#time.nowMs);
  }

  /** `founder` is the first of its members to be seen. */
  #newCluster(id: string, { disk }: VirtualMachine, founder: ClusterMember): ClusterRecord {
    const cluster = new ClusterRecord(commands);
    const snapshot = founder.snapshots.newest;
    if (snapshot !== null) {
      cluster.invariants.beginAt(snapshot.point.index, snapshot.point.term);
      const firstDisk = disk.copy();
      cluster.reference.beginWith(() => loadedFrom(firstDisk, snapshot.path));
    }
    this.#clusters.set(id, cluster);
    this.committedStates.set(id, cluster.reference.machine);
    return cluster;
  }

  /** The committed log of a cluster. */
  referenceOf(clusterId: string): ReferenceState | undefined {
    return this.#clusters.get(clusterId)?.reference;
  }

  #referencesBeside(own: ClusterRecord): readonly ReferenceState[] {
    const unionOf = ({ reference }: ClusterRecord): string =>
      reference.machine.keyspace.shard?.shardedClusterId ?? "";
    const union = unionOf(own);
    const others = [...this.#clusters.values()].filter((cluster) => cluster !== own && union !== "");
    return others.filter((cluster) => unionOf(cluster) === union).map(({ reference }) => reference);
  }

  // ── The wire ────────────────────────────────────────────────────────────────────────────────────────────────────

  #frameSent(from: string, to: string, bytes: Uint8Array): void {
    const parser = new FrameParser(frameBytesMax);
    parser.push(bytes);
    const frame = parser.next();
    if (frame === null) return;
    const { type, fields, body } = frame;
    if (type === frameType.alive || type === frameType.removed || type === frameType.snapshotProgress) return;
    if (type === frameType.snapshotChunk) {
      this.#deliveries.pieceSent(to, frame);
    } else if (type === frameType.readIndexQuestion) {
      const [follower, leader] = [this.#look(from), this.#look(to)];
      if (follower !== null && leader !== null) this.#readIndexes.asked(follower, leader, frame);
    } else if (type === frameType.readIndexAnswer) {
      const leader = this.#look(from);
      if (leader !== null) this.#readIndexes.answered(leader, to, frame);
    } else if (type === frameType.proxyRequests) {
      const items = requestsIn(fields, body);
      if (typeof items === "string") return;
      for (const item of items)
        if (item.kind === "request") this.#clients.passedOn(from, to, item.requestId, item.args);
    } else if (type === frameType.proxyResponses) {
      const responses = responsesIn(fields, body);
      if (typeof responses === "string") return;
      for (const response of responses) {
        const isError = response.kind !== "reply" || response.bytes[0] === errorByte;
        this.#clients.passedBack(from, to, response.requestId, isError);
      }
    } else {
      const message = decodeMessage(type, fields, body.length);
      if (typeof message !== "string") this.#messageSent(from, message);
    }
  }

  #messageSent(from: string, message: Message): void {
    const known = this.#nodes.get(from);
    if (known?.id === message.from) this.#messages.announce(known, message);
    // The save of a new term releases held messages between two steps of one Ready: the core has handed out a snapshot,
    // and the log is still the old one. The message is checked now, the core when the snapshot is installed.
    const isInstalling =
      known !== undefined && known.member.raft.appliedIndex > known.member.replica.stateMachine.appliedIndex;
    const node = isInstalling ? known : this.#look(from);
    // A machine of another cluster may have taken the address.
    if (node?.id === message.from) this.#messages.left(node, message);
  }

  #guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#failure ??= violationOf(error, `at ${this.#time.nowMs} ms`);
      throw this.#failure;
    }
  }
}
