// A client that runs single-key commands on a cluster of any number of shards. It sends a command to the node that it was given until a
// MOVED names another node for the slot, so a node that forwards commands is the only one that has to be reachable. Commands are retried
// through elections, restarts and slot migrations.

import { keySlot } from "../../base/key-slot.ts";
import { isOutcomeUnknown } from "../../calls/refusals.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress, isSameAddress } from "../../config/parse-value.ts";
import { tlsAdvice } from "../../health/findings.ts";
import { optionsIn } from "../../health/reply-values.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { askNode } from "../ask-node.ts";
import { ClusterClient } from "../cluster-client.ts";
import type { NodeTarget } from "../connection-flags.ts";
import { type NodeConnection, problemIn } from "../node-connection.ts";
import { Retries } from "../retries.ts";

/** The cluster cannot be reached, or has refused a command. */
export class ClusterError extends Error {}

/** The cluster has answered a command with an error. */
export class RefusalError extends ClusterError {
  /** `advice` is a sentence. */
  constructor([command, key = ""]: readonly string[], error: string, advice?: string) {
    const refusal = `the cluster refused ${command} ${shownKey(key)}: ${error.replace(/\.$/, "")}.`;
    super(advice === undefined ? refusal : `${refusal} ${advice}`);
  }
}

export interface KeyCommand {
  /** It decides the node; the second argument if it is left out. */
  readonly key?: string;
  readonly args: readonly string[];
  /** Gets the final reply. `isRepeated`: an earlier attempt had an unknown outcome, and may have been executed. */
  readonly answered: (reply: ReplyValue, isRepeated: boolean) => void;
}

interface Pending extends KeyCommand {
  readonly slot: number;
  isRepeated: boolean;
}

const answerMsMax = 15_000;
/** The wait for replies is extended by the time that the commands take at 1 MB/s. */
const bytesPerMsMin = 1000;
const pauseMs = 100;
const outageMsMax = 60_000;

/** Has one connection per node in use, until `close`. */
export class RoutedClient {
  /** Its node gets the commands for slots without a known owner. */
  readonly #client: ClusterClient;
  readonly #owners = new Map<number, Address>();
  readonly #dbIndexes = new WeakMap<NodeConnection, number>();
  /** The latest temporary failure, for the message when the outage lasts. */
  #problem = "";

  private constructor(client: ClusterClient) {
    this.#client = client;
  }

  /** Checks the login, and learns the node's peers if the user may run INFO. Throws ClusterError. */
  static async connect({ address, login }: NodeTarget): Promise<RoutedClient> {
    const client = new ClusterClient(address, login);
    const report = await client.meet();
    const problem =
      report.fields.get("raft_state") === "uninitialized" ? "the node belongs to no cluster" : report.problem;
    if (problem === null || problem.startsWith("NOPERM")) return new RoutedClient(client);
    const advice = /^(NOAUTH|WRONGPASS)/.test(problem)
      ? "Give --password (or VLOT_REQUIREPASS), and --user for a user other than default."
      : tlsAdvice(problem);
    const text = advice === null ? problem : `${problem.replace(/\.$/, "")}. ${advice}`;
    throw new ClusterError(`${formatAddress(address)}: ${text}`);
  }

  /** The value of a numeric option of the first node; null if the user may not read it. */
  async option(name: string): Promise<number | null> {
    const { address, login } = this.#client;
    const [value] = optionsIn(await askNode(address, login, ["CONFIG", "GET", name])).values();
    return value === undefined ? null : Number(value);
  }

  /** Runs the commands in one pipeline per node, in any order, until each has been answered. Throws ClusterError. */
  async run(dbIndex: number, commands: readonly KeyCommand[]): Promise<void> {
    let pending = commands.map((command): Pending => ({
      ...command,
      slot: keySlot(command.key ?? command.args[1]!),
      isRepeated: false,
    }));
    let stall: Retries | null = null;
    while (pending.length > 0) {
      const addressOf = ({ slot }: Pending): Address => this.#owners.get(slot) ?? this.#client.address;
      const groups = Map.groupBy(pending, (command) => formatAddress(addressOf(command)));
      const outcomes = await Promise.allSettled(
        [...groups.values()].map((group) => this.#send(addressOf(group[0]!), dbIndex, group)),
      );
      const left = outcomes.flatMap((outcome) => {
        if (outcome.status === "rejected") throw outcome.reason;
        return outcome.value;
      });
      if (left.length < pending.length) stall = null;
      // After a redirection, the first retry needs no pause.
      else if (stall === null) stall = new Retries(outageMsMax, pauseMs);
      else if (!(await stall.next()))
        throw new ClusterError(
          `the cluster has been unavailable for ${outageMsMax / 1000} s: ${this.#problem}`,
        );
      pending = left;
    }
  }

  /** Runs one command in database 0. The result is as for `KeyCommand.answered`. Throws ClusterError. */
  async ask(
    key: string,
    args: readonly string[],
  ): Promise<{ readonly reply: ReplyValue; readonly isRepeated: boolean }> {
    const answers: { reply: ReplyValue; isRepeated: boolean }[] = [];
    await this.run(0, [
      { key, args, answered: (reply, isRepeated) => void answers.push({ reply, isRepeated }) },
    ]);
    return answers[0]!;
  }

  close(): void {
    this.#client.close();
  }

  /** Returns the commands that have to be sent again. */
  async #send(address: Address, dbIndex: number, group: readonly Pending[]): Promise<readonly Pending[]> {
    const client = this.#client;
    const connection = client.connectionTo(address);
    // SELECT is not pipelined: if it failed, the commands behind it would run in the wrong database.
    if ((this.#dbIndexes.get(connection) ?? 0) !== dbIndex) {
      const reply = await connection.ask(["SELECT", String(dbIndex)], answerMsMax);
      if (reply.kind === "error" && !client.mayRetry(reply))
        throw new ClusterError(`${formatAddress(address)} refused SELECT ${dbIndex}: ${reply.text}`);
      const problem = problemIn(reply);
      if (problem !== null) {
        this.#avoid(address, problem);
        return group;
      }
      this.#dbIndexes.set(connection, dbIndex);
    }
    const sizeBytes = group.flatMap(({ args }) => args).reduce((sum, arg) => sum + arg.length, 0);
    const timeoutMs = answerMsMax + sizeBytes / bytesPerMsMin;
    const replies = await Promise.all(group.map(({ args }) => connection.ask(args, timeoutMs)));
    const left: Pending[] = [];
    let failure: string | null = null;
    for (const [at, reply] of replies.entries()) {
      const command = group[at]!;
      const problem = problemIn(reply) ?? "";
      if (reply.kind !== "lost" && !client.mayRetry(reply)) {
        command.answered(reply, command.isRepeated);
        continue;
      }
      left.push(command);
      command.isRepeated ||= reply.kind === "lost" || isOutcomeUnknown(problem);
      const owner = client.redirectionOf(problem, address);
      if (owner === null) failure = problem;
      else this.#learn(command.slot, owner, problem);
    }
    if (failure !== null) this.#avoid(address, failure);
    return left;
  }

  #learn(slot: number, owner: Address, redirection: string): void {
    this.#owners.set(slot, owner);
    if (this.#problem === "") this.#problem = redirection;
  }

  /** Sends the next commands for this node's slots to another node, which will redirect or forward them. */
  #avoid(address: Address, problem: string): void {
    this.#problem = `${formatAddress(address)}: ${problem}`;
    this.#client.avoid(address);
    for (const [slot, owner] of this.#owners) if (isSameAddress(owner, address)) this.#owners.delete(slot);
  }
}
