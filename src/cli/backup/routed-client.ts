// A client that runs single-key commands on a cluster of any number of shards. It sends a command to the node that it was given until a
// MOVED names another node for the slot, so a node that forwards commands is the only one that has to be reachable. Commands are retried
// through elections, restarts and slot migrations.

import { keySlot } from "../../base/key-slot.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress, isSameAddress } from "../../config/parse-value.ts";
import { tlsAdvice } from "../../health/findings.ts";
import { optionsIn } from "../../health/reply-values.ts";
import { redirectionOf } from "../../node/membership/join.ts";
import type { Credentials } from "../../peer/hello.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { askNode, otherAddresses, reportOf } from "../ask-node.ts";
import type { NodeTarget } from "../connection-flags.ts";
import { NodeConnection, problemIn } from "../node-connection.ts";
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

interface Link {
  readonly address: Address;
  readonly connection: NodeConnection;
  dbIndex: number;
}

const answerMsMax = 15_000;
/** The wait for replies is extended by the time that the commands take at 1 MB/s. */
const bytesPerMsMin = 1000;
const pauseMs = 100;
const outageMsMax = 60_000;
const temporaryErrors =
  /^(MOVED|CLUSTERDOWN|LOADING|THROTTLED|TIMEOUT|TRYAGAIN|MISCONF|BUSY|NOCLUSTER|READONLY This replica)\b/;

/** Has one connection per node in use, until `close`. */
export class RoutedClient {
  readonly #login: Credentials | null;
  /** All known nodes. The first gets the commands for slots without a known owner. */
  readonly #nodes: Address[];
  readonly #owners = new Map<number, Address>();
  readonly #links = new Map<string, Link>();
  /** The latest temporary failure, for the message when the outage lasts. */
  #problem = "";

  private constructor(nodes: Address[], login: Credentials | null) {
    this.#nodes = nodes;
    this.#login = login;
  }

  /** Checks the login, and learns the node's peers if the user may run INFO. Throws ClusterError. */
  static async connect({ address, login }: NodeTarget): Promise<RoutedClient> {
    const report = await reportOf(address, login);
    const problem =
      report.fields.get("raft_state") === "uninitialized" ? "the node belongs to no cluster" : report.problem;
    if (problem === null || problem.startsWith("NOPERM"))
      return new RoutedClient([address, ...otherAddresses(report)], login);
    const advice = /^(NOAUTH|WRONGPASS)/.test(problem)
      ? "Give --password (or VLOT_REQUIREPASS), and --user for a user other than default."
      : tlsAdvice(problem);
    const text = advice === null ? problem : `${problem.replace(/\.$/, "")}. ${advice}`;
    throw new ClusterError(`${formatAddress(address)}: ${text}`);
  }

  /** The value of a numeric option of the first node; null if the user may not read it. */
  async option(name: string): Promise<number | null> {
    const [value] = optionsIn(await askNode(this.#nodes[0]!, this.#login, ["CONFIG", "GET", name])).values();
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
      const groups = Map.groupBy(pending, ({ slot }) =>
        this.#linkTo(this.#owners.get(slot) ?? this.#nodes[0]!),
      );
      const outcomes = await Promise.allSettled(
        [...groups].map(([link, group]) => this.#send(link, dbIndex, group)),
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
    for (const { connection } of this.#links.values()) connection.close();
    this.#links.clear();
  }

  #linkTo(address: Address): Link {
    const name = formatAddress(address);
    const link = this.#links.get(name) ?? {
      address,
      connection: new NodeConnection(address, this.#login),
      dbIndex: 0,
    };
    this.#links.set(name, link);
    return link;
  }

  /** Returns the commands that have to be sent again. */
  async #send(link: Link, dbIndex: number, group: readonly Pending[]): Promise<readonly Pending[]> {
    // SELECT is not pipelined: if it failed, the commands behind it would run in the wrong database.
    if (link.dbIndex !== dbIndex) {
      const reply = await link.connection.ask(["SELECT", String(dbIndex)], answerMsMax);
      if (reply.kind === "error" && !temporaryErrors.test(reply.text))
        throw new ClusterError(`${formatAddress(link.address)} refused SELECT ${dbIndex}: ${reply.text}`);
      const problem = problemIn(reply);
      if (problem !== null) {
        this.#avoid(link, problem);
        return group;
      }
      link.dbIndex = dbIndex;
    }
    const sizeBytes = group.flatMap(({ args }) => args).reduce((sum, arg) => sum + arg.length, 0);
    const timeoutMs = answerMsMax + sizeBytes / bytesPerMsMin;
    const replies = await Promise.all(group.map(({ args }) => link.connection.ask(args, timeoutMs)));
    const left: Pending[] = [];
    let failure: string | null = null;
    for (const [at, reply] of replies.entries()) {
      const command = group[at]!;
      const problem = problemIn(reply) ?? "";
      if (reply.kind !== "lost" && !temporaryErrors.test(problem)) {
        command.answered(reply, command.isRepeated);
        continue;
      }
      left.push(command);
      command.isRepeated ||= reply.kind === "lost" || problem.startsWith("TIMEOUT");
      const owner = redirectionOf(problem);
      if (owner === null) failure = problem;
      else this.#learn(command.slot, owner, problem);
    }
    if (failure !== null) this.#avoid(link, failure);
    return left;
  }

  #learn(slot: number, owner: Address, redirection: string): void {
    this.#owners.set(slot, owner);
    if (this.#problem === "") this.#problem = redirection;
    if (!this.#nodes.some((node) => isSameAddress(node, owner))) this.#nodes.push(owner);
  }

  /** Sends the next commands for this node's slots to another node, which will redirect or forward them. */
  #avoid({ address, connection }: Link, problem: string): void {
    this.#problem = `${formatAddress(address)}: ${problem}`;
    connection.close();
    this.#links.delete(formatAddress(address));
    for (const [slot, owner] of this.#owners) if (isSameAddress(owner, address)) this.#owners.delete(slot);
    const at = this.#nodes.findIndex((node) => isSameAddress(node, address));
    this.#nodes.push(...this.#nodes.splice(at, 1));
  }
}
