// What must hold once all faults have ended, whatever they were (invariant 18): the cluster comes back by itself, soon.
//
//   faults end ──► connected ──► first write ──► rest
//
// *Connected* is the moment from which on a majority of the voters runs, the running members have their links to each
// other, none of which is dead without their knowing, and what faults had held back is there. How long that may take
// follows from the settings: a dead link is noticed by its silence, and who could not connect tries again within a second.
// *First write*: a leader has acknowledged a write, at most three election timeouts after that. (A follower waits one to
// two of them before it asks for an election, and an election that ends in a tie is held again.) Timers that the faults
// have made longer count on top. Where connections or messages hold little, the time comes on top in which all data get
// through: the majority may need somebody who lacks them.
// *Rest*: nothing is under way any more, every machine is a member or has left, and all members have applied the same.

import { claimDelayMsOf } from "../../src/node/configured.ts";
import { channels } from "../../src/peer/hello.ts";
import { noNode } from "../../src/raft/types.ts";
import type { Operator } from "./operator.ts";
import type { Supervisor } from "./world/supervisor.ts";
import type { Swarm } from "./swarm.ts";
import type { VirtualMachine } from "./world/virtual-machine.ts";
import type { VirtualProcess } from "./world/virtual-process.ts";
import type { VirtualWorld } from "./world/virtual-world.ts";
import type { Workload } from "./workload.ts";
import { WriteProbe } from "./write-probe.ts";

export interface LivenessParts {
  readonly world: VirtualWorld;
  readonly swarm: Swarm;
  readonly supervisor: Supervisor;
  readonly operator: Operator;
  readonly workload: Workload;
}

/** How long each took, in milliseconds. */
export interface Recovery {
  /** From the end of the faults until all were connected. */
  readonly connectedMs: number;
  /** From then on until a write was acknowledged; 0 when one was before. */
  readonly firstWriteMs: number;
  /** From the end of the faults until all was at rest. */
  readonly restMs: number;
}

const lookEveryMs = 5;
const electionTimeouts = 3;
/** A candidate waits up to eight election timeouts after failed elections, and four more after a slow vote. */
const backoffTimeoutsMax = 12;
/** The longest pause between two attempts to connect (outgoing-link.ts), twice as one attempt may just have begun. */
const reconnectMsMax = 2 * 1000;
const restLimitMs = 40_000;

export class Liveness {
  readonly #parts: LivenessParts;
  readonly #startMs: number;
  /** When the syncs end that disks began while they were slow. */
  readonly #disksBusyUntilMs: number;

  /** To be made when the faults have ended. */
  constructor(parts: LivenessParts) {
    this.#parts = parts;
    this.#startMs = parts.world.time.nowMs;
    this.#disksBusyUntilMs = Math.max(...parts.world.machines.map(({ diskBusyUntilMs }) => diskBusyUntilMs));
  }

  /** Lets time pass until all is at rest; throws when that, or anything on the way, takes too long. */
  run(): Recovery {
    const { world, swarm, supervisor, operator, workload } = this.#parts;
    supervisor.hurry();
    // What it has sent still has to be answered; a calm that is full of load would be most of the work.
    workload.stop();
    const probe = new WriteProbe(world, swarm.electionTimeoutMs);
    const before = workload.counts.acknowledged;
    const isWritten = (): boolean => probe.isAcknowledged || workload.counts.acknowledged > before;
    let writtenAtMs = -1;
    const look = (): void => {
      if (writtenAtMs < 0 && isWritten()) writtenAtMs = world.time.nowMs;
    };
    let connectedAtMs: number;
    do {
      this.#until("all are connected", this.#connectLimitMs, () => (look(), this.#areConnected()));
      connectedAtMs = world.time.nowMs;
      const electionMs = electionTimeouts * swarm.electionTimeoutMs + this.#backoffMs;
      const writeLimitMs = (): number => electionMs + this.#catchUpMs;
      // To replace a node with a corrupt disk, the operator stops it. That is one more fault, which may take the majority away.
      const connected = this.#members();
      const hasStoppedOne = (): boolean => connected.some((machine) => operator.keepsDown(machine));
      this.#until(
        "a write is acknowledged",
        writeLimitMs,
        () => (look(), writtenAtMs >= 0 || hasStoppedOne()),
      );
    } while (writtenAtMs < 0);
    probe.stop();
    this.#until("every client has its answers", restLimitMs, () => workload.openCount === 0);
    this.#until("all is at rest", restLimitMs, () => this.#isAtRest());
    return {
      connectedMs: connectedAtMs - this.#startMs,
      firstWriteMs: Math.max(0, writtenAtMs - connectedAtMs),
      restMs: world.time.nowMs - this.#startMs,
    };
  }

  get #connectLimitMs(): number {
    const { world, swarm } = this.#parts;
    const { responseTimeoutMs, connectionTimeoutMs, network } = swarm;
    // What a slow disk has begun it ends slowly.
    const busyMs = Math.max(
      this.#disksBusyUntilMs - this.#startMs,
      ...world.machines.map(({ process }) => process?.busyForMs ?? 0),
    );
    // A node at a new address first waits for the silence of its old one, by a clock that may have been slow.
    const hasMoved = world.running.some(
      ({ name, process }) => process!.node.state !== "up" && world.network.addressOf(name) !== name,
    );
    const claimMs = hasMoved ? claimDelayMsOf(world.running[0]!.process!.config) / swarm.clockRates[0] : 0;
    // A link is dropped after two response timeouts of silence, looked at twice in one.
    return (
      busyMs +
      claimMs +
      2.5 * responseTimeoutMs +
      2 * connectionTimeoutMs +
      network.lateMsMax +
      reconnectMsMax +
      1000
    );
  }

  /** Twice what the election timers of now run beyond the usual, after slow votes and failed elections: for this election and the next. */
  get #backoffMs(): number {
    const { world, swarm } = this.#parts;
    const usualMs = 1.5 * swarm.electionTimeoutMs;
    const excessMs = world.running.map(({ process }) => {
      const raft = process?.node.member?.raft;
      if (process === null || raft === undefined || raft.isSavingVote || raft.leaderId !== noNode) return 0;
      return raft.wakeAtMs - process.clock.monotonicMs() - usualMs;
    });
    return 2 * Math.min(Math.max(0, ...excessMs), backoffTimeoutsMax * swarm.electionTimeoutMs);
  }

  /** How long a node may take to get what it lacks: piece by piece, as connections and messages are large. */
  get #catchUpMs(): number {
    const { world, swarm } = this.#parts;
    const members = world.running.flatMap(({ process }) => process?.node.member ?? []);
    if (members.length === 0) return 0;
    const known = Math.min(...members.map(({ raft }) => raft.commitIndex));
    const snapshotBytes = Math.max(
      ...members.map(({ replica: { log, stateMachine }, snapshots: { newest } }) => {
        const coldBytes = newest?.kind === "checkpoint" ? stateMachine.keyspace.dataBytes : 0;
        return known + 1 < log.firstIndex ? (newest?.sizeBytes ?? 0) + coldBytes : 0;
      }),
    );
    const logBytes = Math.max(
      ...members.map(({ replica: { log } }) =>
        log.sizeBytesAfter(Math.min(log.lastIndex, Math.max(known, log.firstIndex - 1))),
      ),
    );
    const lackedEntries = Math.max(...members.map(({ raft }) => raft.lastIndex)) - known;
    const config = world.running[0]?.process?.config;
    const messageBytes = config?.get("append-req-max-size") ?? Infinity;
    const snapshotPieceBytes = config?.get("snapshot-req-max-size") ?? Infinity;
    const pieces =
      (snapshotBytes + logBytes) / swarm.network.pipeBytes +
      Math.min(lackedEntries, logBytes / messageBytes) +
      snapshotBytes / snapshotPieceBytes;
    return pieces * (2 * swarm.network.delayMsMax + swarm.diskSpeed.loopMsMax);
  }

  /** Lets time pass until `condition` holds, at most for `limitMs`: for the longest that it says meanwhile. */
  #until(what: string, limitMs: number | (() => number), condition: () => boolean): void {
    const { world, supervisor, operator } = this.#parts;
    const { nowMs } = world.time;
    let longestMs = 0;
    while (!condition()) {
      longestMs = Math.max(longestMs, typeof limitMs === "number" ? limitMs : limitMs());
      if (world.time.nowMs >= nowMs + longestMs) {
        const open = operator.isIdle ? "" : `; the operator: ${operator.describe()}`;
        throw new Error(
          `liveness: not within ${Math.round(longestMs)} ms: ${what}; ${world.describe()}${open}`,
        );
      }
      supervisor.look();
      world.run(lookEveryMs);
    }
  }

  #areConnected(): boolean {
    const { world, swarm } = this.#parts;
    const members = this.#members();
    const names = new Set(members.map(({ name }) => name));
    const heldBackUntilMs = Math.max(
      this.#startMs + swarm.network.lateMsMax,
      world.network.lostUntilMs,
      this.#disksBusyUntilMs,
    );
    if (members.length === 0 || world.time.nowMs < heldBackUntilMs) return false;
    if (world.network.hasDeadUnnoticed(names)) return false;
    return members.every(({ process }) => {
      const status = process?.node.raftStatus();
      if (status === undefined || process?.isStandingStill === true) return false;
      // A new member learns of the others from the snapshot that it is getting.
      if (status.nodeCount === 0) return true;
      const machineAt = (host: string): string => world.network.machineAt(host);
      const running = status.peers.filter((peer) => names.has(machineAt(peer.host)));
      const voters = running.filter(({ voting }) => voting).length + (status.voting === true ? 1 : 0);
      return (
        2 * voters > status.votingNodeCount &&
        running.every(({ host }) => this.#areLinked(process, machineAt(host)))
      );
    });
  }

  /** Whether all the links that a node has with each other node are open from `process` to `host`. */
  #areLinked(process: VirtualProcess | null, host: string): boolean {
    return process !== null && this.#parts.world.network.openLinks(process.name, host) >= channels.length;
  }

  /** Machines with a node that belongs to the cluster, as far as that is known. */
  #members(): VirtualMachine[] {
    return this.#parts.world.running.filter(({ process }) => process?.node.state === "up");
  }

  #isAtRest(): boolean {
    const { world, supervisor, operator } = this.#parts;
    if (!operator.isIdle) return false;
    const leader = world.leader?.process?.node;
    if (leader === undefined) return false;
    const { lastAppliedIndex, currentIndex, commitIndex } = leader.raftStatus().log;
    if (lastAppliedIndex !== currentIndex || commitIndex !== currentIndex) return false;
    const hosts = new Set(leader.slots().map(({ host }) => world.network.machineAt(host)));
    for (const machine of world.machines) {
      if (supervisor.isHeld(machine) || machine.process?.isTerminating === true) return false;
      if (!hosts.has(machine.name)) {
        // Removed, and told so; or it was removed while it was away and will be told. A node that opens its files has no id yet.
        const node = machine.process?.node;
        if (node !== undefined && (node.nodeId !== noNode || node.life.opening !== null)) return false;
        continue;
      }
      const status = machine.process?.node.raftStatus();
      if (status === undefined || status.voting !== true || machine.process?.isStandingStill === true)
        return false;
      if (status.leaderId !== leader.nodeId || status.log.lastAppliedIndex !== lastAppliedIndex) return false;
      if (machine.process?.node.openRequests !== 0 || status.proxy.outstanding !== 0) return false;
    }
    return true;
  }
}
