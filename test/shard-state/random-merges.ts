// Clusters with slots of their own become one, by the words that CLUSTER MEET has their logs write. Those come late, twice or never, and many
// meet at the same time. Slots move between them meanwhile, and who has none left leaves and begins anew at the same address.

import { SeededRandom } from "../../src/base/random.ts";
import { type Party, mergeClusters } from "../../src/commands/cluster/merging.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { introductionEntry } from "../../src/commands/raft/introduction.ts";
import { mayJoin, gossipArgs } from "../../src/shard-entries/shard-entries.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader } from "../../src/keyspace/snapshots/snapshot.ts";
import { shardErrors } from "../../src/resp/shard-errors.ts";
import type { ReplyValue } from "../../src/resp/reply-parser.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { formatSlots, rangesOf, type SlotRange, slotsOf } from "../../src/shard-state/slots.ts";
import { isAlone, isBootstrapShard, isPledged } from "../../src/shard-state/sharded-cluster.ts";
import { ReplyRecorder } from "../commands/reply-recorder.ts";

const table = new CommandTable(allCommands);
/** Slots that clusters begin with, may claim later, and must never both own in one sharded cluster. */
const slotsInPlay = 8;

/** One cluster, as its log has it. */
class Log {
  readonly id: string;
  /** Where its node is; another cluster may be there later. */
  readonly host: string;
  #keyspace = new Keyspace(databaseCount);
  #index = 0;

  constructor(host: string, life: number, slots: readonly SlotRange[]) {
    const id = `${host}${life}`;
    this.id = id;
    this.host = host;
    this.#keyspace.shard = Shard.bootstrap(id, slots);
  }

  get shard(): Shard {
    return this.#keyspace.shard as Shard;
  }

  write(args: readonly string[]): ReplyValue {
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") throw new Error(args.join(" "));
    const execution = new Execution(this.#keyspace, table);
    const reply = new ReplyRecorder(2);
    execution.beginEntry(++this.#index, this.#index, 1);
    execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, reply);
    return reply.only as ReplyValue;
  }

  /** Goes on from a snapshot. */
  reload(): void {
    const keyspace = new Keyspace(databaseCount);
    const loader = snapshotLoader(keyspace);
    for (const chunk of keyspaceChunks(this.#keyspace)) loader.load(chunk);
    loader.finish();
    this.#keyspace = keyspace;
  }

  /** As RAFT.INTRODUCE answers, and does what it is asked for. */
  party(write: Party["write"]): Party {
    const { shard } = this;
    const { id, shardedClusterId, remoteShards, table: slots } = shard;
    const own = slots.runs().filter(({ owner }) => owner === id);
    const gossip = { id, asOf: this.#index, nodes: nodesOf(this.host), slots: own };
    const founder = isBootstrapShard(shard)
      ? gossip.nodes
      : (remoteShards.get(shardedClusterId)?.nodes ?? []);
    return {
      shardedClusterId,
      isFree: mayJoin(this.#keyspace, ""),
      gossip,
      isAlone: isAlone(shard),
      bootstrapNodes: founder,
      write,
    };
  }
}

function nodesOf(host: string): Party["bootstrapNodes"] {
  return [{ id: 1, address: `${host}:1`, tlsPort: 0 }];
}

class History {
  readonly #random: SeededRandom;
  readonly #logs: Log[];
  /** Clusters that there have been, and moves. */
  #lives = 0;
  #moves = 0;
  #pending: (() => void)[] = [];
  #isCalm = false;
  /** All meet the first, which has a slot, as redis-cli has them do; else anybody meets anybody. */
  readonly hasHub: boolean;

  constructor(seed: number) {
    this.hasHub = seed % 2 === 0;
    this.#random = new SeededRandom(seed);
    const count = 2 + this.#random.below(4);
    // Mostly each slot begins with one owner, or none.
    const overlaps = this.#random.below(4) === 0;
    const owners = Array.from({ length: slotsInPlay }, () => this.#random.below(count + 1));
    if (this.hasHub) owners[0] = 0;
    this.#logs = Array.from({ length: count }, (_, at) => {
      const isOwn = (slot: number): boolean =>
        slot < slotsInPlay && (owners[slot] === at || (overlaps && this.#random.below(8) === 0));
      return new Log(String.fromCharCode(97 + at), this.#lives++, rangesOf(isOwn));
    });
  }

  /** How many sharded clusters there are in the end. */
  run(): number {
    for (let step = 0; step < 100; step++) this.#step();
    this.#isCalm = true;
    for (let round = 0; round < 12; round++) {
      for (const log of this.#logs) if (log !== this.#logs[0]) this.#meet(log, this.#logs[0] as Log);
      while (this.#pending.length > 0) this.#happen();
    }
    return new Set(this.#logs.map(({ shard }) => shard.shardedClusterId)).size;
  }

  get hasSlotTwice(): boolean {
    const all = this.#logs.flatMap(({ shard }) => slotsOwnedBy(shard));
    return new Set(all).size < all.length;
  }

  #step(): void {
    const dice = this.#random.below(10);
    const log = this.#pick();
    if (dice < 2) this.#meet(log, this.hasHub ? (this.#logs[0] as Log) : this.#pick());
    else if (dice === 2) log.reload();
    else if (dice === 3) this.#tell(log);
    else if (dice === 4 && !this.hasHub) this.#claim(log);
    else if (dice === 5 && !this.hasHub) this.#move(log);
    else if (dice === 6 && !this.hasHub) this.#leave(log);
    else this.#happen();
    this.#check();
  }

  #happen(): void {
    const at = this.#random.below(Math.max(1, this.#pending.length));
    this.#pending.splice(at, 1)[0]?.();
  }

  #meet(asked: Log, other: Log): void {
    const partyOf = (log: Log): Party => log.party((call, done) => this.#send(log.host, call, done));
    const askNode = (at: { readonly host: string }, call: readonly string[], done: Answered): void =>
      this.#send(at.host, call, done);
    mergeClusters({ asked: partyOf(asked), other: partyOf(other), askNode }, () => undefined);
  }

  /** What shards tell each other by themselves. */
  #tell(log: Log): void {
    const { gossip, shardedClusterId } = log.party(() => undefined);
    for (const other of this.#logs)
      if (log.shard.remoteShards.has(other.id) && other.shard.shardedClusterId === shardedClusterId)
        other.write(["raft.shard", "hear", ...gossipArgs(gossip)]);
  }

  /** As CLUSTER ADDSLOTS. */
  #claim(log: Log): void {
    const { shard } = log;
    const free = rangesOf(
      (slot) => slot < slotsInPlay && shard.table.ownerOf(slot) === "" && this.#random.below(3) === 0,
    );
    const founder = this.#logs.find(({ id }) => id === shard.shardedClusterId);
    if (free.length === 0 || founder === undefined) return;
    const take = ["raft.union", "claim", log.id, formatSlots(free), shard.shardedClusterId];
    if (founder === log) return void log.write(take);
    const { gossip } = log.party(() => undefined);
    const grant = [
      "grant",
      shard.shardedClusterId,
      formatSlots(free),
      ...gossipArgs({ ...gossip, slots: [] }),
    ];
    this.#send(founder.host, grant, (answer) => {
      if (answer?.kind === "simple") log.write(take);
    });
  }

  /** A whole move, which may end before any of its steps; nobody has keys. */
  #move(from: Log): void {
    const own = slotsOwnedBy(from.shard);
    const to = this.#logs.find(({ id }) => from.shard.remoteShards.has(id));
    const slot = own[this.#random.below(Math.max(1, own.length))];
    if (to === undefined || slot === undefined) return;
    const id = `m${++this.#moves}`;
    from.write(["raft.move", "begin", id, to.id, String(slot)]);
    const { epoch } = from.shard.outgoingMigrations.get(id) ?? {};
    if (epoch === undefined) return;
    const steps: readonly (readonly [Log, ...string[]])[] = [
      [to, "prepare", id, from.id, String(slot), String(epoch), from.shard.shardedClusterId],
      [from, "fence", id],
      [to, "accept", id, "0", "0 0", "1"],
      [from, "release", id],
      [to, "forget", id, "now"],
      [from, "end", id],
    ];
    const go = (at: number): void => {
      const [log, ...args] = steps[at] ?? [];
      if (log === undefined || this.#random.below(12) === 0) return;
      const answer = log.write(["raft.move", ...args]);
      // The target has no room for it: the driver would go no further.
      if (answer.kind === "bulk" && !/^(staging|accepted|gone) /.test(answer.text)) return;
      this.#pending.push(() => go(at + 1));
    };
    this.#pending.push(() => go(0));
  }

  /** As CLUSTER RESET: another cluster begins where this one was. */
  #leave(log: Log): void {
    if (log.write(["raft.union", "leave", log.id]).kind === "error") return;
    for (const other of this.#logs)
      if (other !== log) this.#pending.push(() => void other.write(["raft.union", "part", other.id, log.id]));
    this.#logs[this.#logs.indexOf(log)] = new Log(log.host, this.#lives++, []);
  }

  #send(host: string, call: readonly string[], done: Answered): void {
    const deliver = (): ReplyValue => {
      const log = this.#logs.find((one) => one.host === host) as Log;
      const entry = introductionEntry(log.id, call);
      return entry === null ? { kind: "error", text: shardErrors.otherShard } : log.write(entry);
    };
    if (!this.#isCalm && this.#random.below(6) === 0) this.#pending.push(deliver);
    this.#pending.push(() => {
      const isLost = !this.#isCalm && this.#random.below(6) === 0;
      const answer = isLost && this.#random.below(2) === 0 ? null : deliver();
      this.#pending.push(() => done(isLost ? null : answer));
    });
  }

  #check(): void {
    const owners = new Map<string, string>();
    for (const { id, shard } of this.#logs) {
      // Whether its slots belong to the sharded cluster is not decided for it yet.
      if (isPledged(shard)) continue;
      for (const slot of slotsOwnedBy(shard)) {
        if (shard.standingOf(slot) !== "served") continue;
        const name = `slot ${slot} of cluster ${shard.shardedClusterId}`;
        if (owners.has(name)) throw new Error(`${name} has owners ${owners.get(name)} and ${id}`);
        owners.set(name, id);
      }
    }
  }

  #pick(): Log {
    return this.#logs[this.#random.below(this.#logs.length)] as Log;
  }
}

type Answered = (answer: ReplyValue | null) => void;

function slotsOwnedBy(shard: Shard): readonly number[] {
  return [...slotsOf(shard.table.runs().filter(({ owner }) => owner === shard.id))];
}

/** Runs the history of `seed`; throws when a sharded cluster has a slot twice, or clusters that could be one are not in the end. */
export function runRandomMerges(seed: number): void {
  const history = new History(seed);
  const shardedClusters = history.run();
  if (history.hasHub && shardedClusters > 1 && !history.hasSlotTwice)
    throw new Error(`there are ${shardedClusters} sharded clusters`);
  if (history.hasHub && shardedClusters === 1 && history.hasSlotTwice)
    throw new Error("a sharded cluster has a slot twice");
}
