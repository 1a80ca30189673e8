// The cluster, or one of its shards, that receives the data of a live import. Its leader may change and nodes may fail meanwhile,
// so a write is retried on each member in turn until the reply shows that the data include it. A repeated write does no harm
// (RAFT.FOLLOW).

import { randomHex } from "../../base/random.ts";
import { followArgs } from "../../commands/raft/live-import.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { systemRandom } from "../../platform/system-random.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { ClusterClient } from "../cluster-client.ts";
import { type Lost, problemIn } from "../node-connection.ts";
import { Retries } from "../retries.ts";
import { toolClientName } from "../../base/tool-client-name.ts";
import { FollowError, TakenOverError } from "./import-errors.ts";

const answerMsMax = 10_000;
const pauseMs = 100;
/** A slot migration that is reported as done refuses an import until its source has cleaned up. */
const migrationEndMsMax = 10_000;
/** An election takes less. */
const silentOutageMs = 3000;
/** The limit on writes in flight. The leader batches many into one entry, and the nodes do other work between entries. */
const underWayMax = 256;
const underWayBytesMax = 4 * 1024 * 1024;

interface Run {
  readonly args: readonly string[];
  readonly sizeBytes: number;
  readonly position: string;
  readonly done: () => void;
  answer: Promise<ReplyValue | Lost>;
}

/** What to do while a cluster that has answered before does not. */
export interface OutagePolicy {
  /** The import fails when an outage has lasted this long. */
  readonly outageMsMax: number;
  /** Gets a line when an outage has lasted some seconds, and one when it is over. */
  readonly say: (line: string) => void;
}

const endless: OutagePolicy = { outageMsMax: Infinity, say: () => undefined };

/** One importer of one shard. */
export class FedCluster {
  readonly #policy: OutagePolicy;
  #outage: { readonly retries: Retries; isTold: boolean } | null = null;
  readonly #importer = randomHex(systemRandom(), 16);
  readonly #client: ClusterClient;
  /** The position after the last write that was queued, whether or not it has completed. */
  #position = "";
  readonly #underWay: Run[] = [];
  #underWayBytes = 0;
  /** The cluster has answered at least once, so a later failure may be temporary. */
  #hasAnswered = false;

  constructor(address: Address, login: Credentials | null, policy = endless) {
    this.#policy = policy;
    this.#client = new ClusterClient(address, login, (connection) => {
      void connection.ask(["HELLO", "2", "SETNAME", toolClientName], answerMsMax);
    });
  }

  /** The address of the member in use, at which another import can reach this shard. */
  get address(): Address {
    return this.#client.address;
  }

  /** Whether all queued writes have completed. */
  get isIdle(): boolean {
    return this.#underWay.length === 0;
  }

  /** The position of a running or interrupted import; null without one. Throws FollowError. */
  async position(): Promise<string | null> {
    await this.#meet();
    const position = textOf(await this.#ask(["RAFT.FOLLOW", "POSITION"]));
    this.#hasAnswered = true;
    return position;
  }

  /** Takes over from any earlier import; the position at which that has stopped, "" for new data. Throws FollowError. */
  async begin(): Promise<string> {
    await this.#meet();
    this.#position = textOf(await this.#ask(["RAFT.FOLLOW", "BEGIN", this.#importer])) ?? "";
    this.#hasAnswered = true;
    return this.#position;
  }

  /**
   * Runs `calls` after all earlier ones, and records `position` with them; `done` is called when both are durable on a majority.
   * Resolves when more calls may be queued. Throws FollowError.
   */
  async run(
    position: string,
    calls: readonly InnerCall[],
    done: () => void = () => undefined,
  ): Promise<void> {
    const args = followArgs(this.#importer, { from: this.#position, to: position, calls });
    this.#position = position;
    const sizeBytes = args.reduce((sum, arg) => sum + arg.length, 0);
    this.#underWay.push({ args, sizeBytes, position, done, answer: this.#send(args) });
    this.#underWayBytes += sizeBytes;
    while (this.#underWay.length > underWayMax || this.#underWayBytes > underWayBytesMax)
      await this.#settleFirst();
  }

  /** Resolves when all that was run is done. Throws FollowError. */
  async settle(): Promise<void> {
    while (this.#underWay.length > 0) await this.#settleFirst();
  }

  /** The data are the cluster's own from now on. Throws FollowError. */
  async end(): Promise<void> {
    await this.settle();
    await this.#ask(["RAFT.FOLLOW", "END", this.#importer]);
  }

  /** The replies to commands that read database `dbIndex`. Nothing may be under way. Throws FollowError, also for an error reply. */
  async read(dbIndex: number, commands: readonly (readonly string[])[]): Promise<readonly ReplyValue[]> {
    for (;;) {
      const all = [["SELECT", String(dbIndex)], ...commands];
      const answers = await Promise.all(all.map((args) => this.#send(args)));
      const worst = answers.find((answer) => problemIn(answer) !== null) ?? answers[0]!;
      if (!(await this.#mayAskAgain(worst)))
        return answers.slice(1).filter((answer) => answer.kind !== "lost");
    }
  }

  #send(args: readonly string[]): Promise<ReplyValue | Lost> {
    return this.#client.connectionTo().ask(args, answerMsMax);
  }

  /** Learns the addresses of the other members. */
  async #meet(): Promise<void> {
    if (this.#hasAnswered) return;
    const report = await this.#client.meet();
    if (report.problem !== null) throw this.#failure(report.problem);
  }

  async #settleFirst(): Promise<void> {
    const first = this.#underWay[0]!;
    const answer = await first.answer;
    if (await this.#mayAskAgain(answer)) {
      for (const run of this.#underWay) run.answer = this.#send(run.args);
      return;
    }
    // The reply to a retry may have a later position, if the writes were executed and only their replies were lost.
    const reached = textOf(answer);
    if (!this.#underWay.some(({ position }) => position === reached))
      throw this.#failure(`the import position is '${reached}', expected '${first.position}'`);
    this.#underWay.shift();
    this.#underWayBytes -= first.sizeBytes;
    first.done();
  }

  async #ask(args: readonly string[]): Promise<ReplyValue> {
    const migrationEnd = new Retries(migrationEndMsMax, pauseMs);
    for (;;) {
      const answer = await this.#send(args);
      if (problemIn(answer) === shardErrors.importDuringMigration && (await migrationEnd.next())) continue;
      if (!(await this.#mayAskAgain(answer)) && answer.kind !== "lost") return answer;
    }
  }

  /** False for a successful reply. After a temporary failure it connects to the next member and returns true; any other failure throws. */
  async #mayAskAgain(answer: ReplyValue | Lost): Promise<boolean> {
    const problem = problemIn(answer);
    if (problem === null) {
      if (this.#outage?.isTold === true) this.#policy.say(`${formatAddress(this.address)} answers again`);
      this.#outage = null;
      return false;
    }
    if (!this.#hasAnswered || !this.#client.mayRetry(answer)) throw this.#failure(problem);
    const outage = (this.#outage ??= {
      retries: new Retries(this.#policy.outageMsMax, pauseMs),
      isTold: false,
    });
    if (!outage.isTold && outage.retries.elapsedMs >= silentOutageMs) {
      outage.isTold = true;
      this.#policy.say(`Waiting for the cluster: ${formatAddress(this.address)}: ${problem}`);
    }
    this.#client.close();
    if (!(await outage.retries.next())) throw this.#failure(problem);
    // A redirection may name another shard.
    this.#client.avoid();
    return true;
  }

  #failure(problem: string): FollowError {
    if (problem.startsWith("NOFOLLOW "))
      return new TakenOverError(
        "a later vlot import, such as one with --promote, has replaced this one; its output says whether the cluster was promoted",
      );
    const meaning = advice.find(([code]) => problem.startsWith(code))?.[1] ?? problem;
    return new FollowError(`${formatAddress(this.address)}: ${meaning}`);
  }
}

const advice: readonly (readonly [code: string, meaning: string])[] = [
  [
    "NOTEMPTY",
    "the cluster has data and is not a target of a live import. If it was promoted earlier, there is nothing left to do; otherwise, use an empty cluster",
  ],
  ["NOCLUSTER", "the node belongs to no cluster yet: bootstrap one with RAFT.CLUSTER INIT"],
  ["NOAUTH", "authentication required: give --user and --password, or VLOT_REQUIREPASS"],
];

function textOf(reply: ReplyValue | Lost): string | null {
  return reply.kind === "bulk" ? reply.text : null;
}
