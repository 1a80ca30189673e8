// A cluster that starts itself: every node is given the same line, `--bootstrap-expect 3 --join a,b,c`, in any order and
// at any restart. A node with an empty directory asks the listed addresses what they are:
//   · one is a member already: join its cluster (also what a node with a wiped disk does);
//   · as many empty nodes as expected see each other: the one with the lowest address founds the cluster once all the
//     others have promised to join it and nobody else; the rest find it a member in their next round.
// A witness counts and promises, and is never the founder. bootstrap-survey.ts finds the nodes.
//
// Two clusters can never come of it, as long as the expected number is a majority of the nodes there are. A founder needs
// the promise of all it counts, its own included, so two founders would share a node that promised itself to both. But
// promises are on disk, and a node takes one back only for a founder with a lower address, and only if its own candidate
// for it was itself or has meanwhile made such a promise too. Promises thus only ever move to lower addresses: who once
// gave way to another never founds any more, and who has founded is a member and gives way to nobody. (A candidate that
// is lost for good after others promised to join it blocks them, for nobody can know that it founded nothing.)

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { replyOf } from "../../calls/node-call.ts";
import type { AddressChoice } from "./address-choice.ts";
import type { BootstrapState } from "./bootstrap-state.ts";
import { BootstrapSurvey, type SeenNode } from "./bootstrap-survey.ts";
import type { Network } from "../../peer/connection.ts";
import { callRemote } from "../../calls/remote-call.ts";
import type { RemoteAnswer } from "../../calls/resp-client.ts";
import type { Credentials } from "../../peer/hello.ts";
import { callTimeoutMsOf } from "./call-timeouts.ts";

const lostBootstrapNodeAdvice =
  "If the node that got the votes is lost for good and no cluster exists, stop the other nodes, delete the file promise in their directories, and start them again";

export interface BootstrapOptions {
  readonly config: Config;
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly credentials: Credentials | null;
  readonly addresses: readonly Address[];
  /** Nodes that must see each other before one founds; 0 joins only. */
  readonly expect: number;
  readonly self: () => BootstrapState;
  /** Decides the address in `self`. */
  readonly choice: Pick<AddressChoice, "answered" | "findAmong">;
  /** Stores a promise, durably on return. */
  readonly storePromise: (founder: string) => void;
  /** Gets the clocks of the nodes that have voted, as `ClockReadings.offsetsMs`. */
  readonly found: (offsetsMs: readonly number[]) => void;
  readonly join: (addresses: readonly Address[]) => void;
  /** This node has no `cluster-name`, and would copy that of the cluster which it joins. */
  readonly copiesName: () => boolean;
}

const roundPauseMs = 200;

/** Looks for a cluster to join, or founds it, in rounds until `stop` is called. */
export class Bootstrap {
  readonly #options: BootstrapOptions;
  #timer: Timer | null = null;
  #stopped = false;
  #lastNotice = "";
  #lastWarning = "";
  #lastFailures = "";
  readonly survey: BootstrapSurvey;

  constructor(options: BootstrapOptions) {
    this.#options = options;
    this.survey = new BootstrapSurvey({
      ...options,
      call: (address, args, done) => this.#call(address, args, done),
    });
    this.#timer = options.clock.after(0, () => this.#round());
  }

  get isActive(): boolean {
    return !this.#stopped;
  }

  /** Why no cluster has been formed in the last round. */
  get waitReason(): string {
    return this.#lastNotice + this.#lastFailures;
  }

  /** This node has become a member, or goes down. */
  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /**
   * The node at `founder` asks for the promise to join it; `gaveWay` are the addresses of candidates that have promised
   * to join a lower one. False when the promise has been given to somebody else.
   */
  promise(founder: string, gaveWay: readonly string[]): boolean {
    if (this.#stopped) return false;
    const { address, promisedTo } = this.#options.self();
    if (promisedTo === founder) return true;
    const isFree = promisedTo === "" || promisedTo === address || gaveWay.includes(promisedTo);
    if (!isFree || (promisedTo !== "" && founder > promisedTo)) return false;
    this.#options.storePromise(founder);
    return true;
  }

  #round(): void {
    const { addresses, choice } = this.#options;
    choice.findAmong(addresses, () => this.#stopped || this.survey.run((found) => this.#decide(found)));
  }

  #decide(found: readonly SeenNode[]): void {
    if (this.#stopped) return;
    const self = this.#options.self();
    const kin = found.filter(({ state }) => state.clusterName === self.clusterName);
    this.#warnOfSharedAddress(self, kin);
    const takesAnyName =
      this.#options.expect === 0 && this.#options.copiesName() && !kin.some(({ state }) => state.member);
    const members = (takesAnyName ? found : kin).filter(({ state }) => state.member);
    if (members.length > 0) {
      this.#options.join(members.map(({ address }) => address));
      return this.#again();
    }
    if (self.isFormerMember === true) return this.#wait("no member of a cluster answers");
    const formerCount = new Set(
      kin.flatMap(({ state }) => (state.isFormerMember === true ? state.nonce : [])),
    ).size;
    const uncounted =
      formerCount === 0
        ? ""
        : `, not counting ${formerCount} that had a cluster before and can only join one`;
    // A node may be listed under several addresses, and this one among them.
    const byNonce = new Map(
      kin
        .filter(({ state }) => state.isFormerMember !== true)
        .filter(({ address, state }) => state.isNonVoting !== true && !this.survey.isBalancer(address))
        .map((node) => [node.state.nonce, node]),
    );
    byNonce.delete(self.nonce);
    const others = [...byNonce.values()];
    const { expect } = this.#options;
    if (expect === 0 || self.isNonVoting === true)
      return this.#wait(`no reachable node in --join is in a cluster yet`);
    if (others.length + 1 < expect)
      return this.#wait(`${others.length + 1} of ${expect} expected nodes are reachable${uncounted}`);
    const states = others.map(({ state }) => state);
    const witnessCount = [self, ...states].filter(({ isWitness }) => isWitness === true).length;
    if (2 * witnessCount > states.length + 1)
      return this.#wait("most of the reachable nodes are witnesses; start more data nodes");
    const [lowest] = states
      .filter((state) => state.isWitness !== true && !hasVotedForHigher(state))
      .map(({ address }) => address)
      .toSorted();
    if (lowest === self.address) return this.#wait("another node announces this node's address");
    if (lowest !== undefined && (lowest < self.address || self.isWitness === true))
      return this.#wait(
        `the node that announces the lowest address, ${lowest}, is to create it; see its log`,
      );
    this.survey.checkComplete(found, (doubt) => {
      if (doubt !== null) this.#wait(doubt);
      else if (others.some(({ address }) => this.survey.isBalancer(address))) this.#again();
      else this.#campaign(others);
    });
  }

  #campaign(others: readonly SeenNode[]): void {
    const self = this.#options.self();
    const gaveWay = others
      .map(({ state }) => state)
      .filter(hasGivenWay)
      .map(({ address }) => address);
    if (!this.promise(self.address, gaveWay)) {
      return this.#wait(
        `this node gave its bootstrap vote to ${self.promisedTo}, which may have created a cluster. ${lostBootstrapNodeAdvice}`,
      );
    }
    const addresses = others.map(({ address }) => address);
    this.#askPromises(addresses, gaveWay);
  }

  /** Of nodes with one address, none can be the lowest, and only one can be a member. */
  #warnOfSharedAddress(self: BootstrapState, found: readonly SeenNode[]): void {
    // A node may have been reached at several addresses.
    const others = found.filter(
      ({ state }, at) =>
        state.nonce !== self.nonce && found.findIndex((each) => each.state.nonce === state.nonce) === at,
    );
    const states = [self, ...others.map(({ state }) => state)];
    const [shared] = states
      .filter((one) => states.some((other) => other.address === one.address && other.nonce !== one.nonce))
      .map(({ address }) => address)
      .toSorted();
    if (shared === undefined) return;
    const listed = others.filter(({ state }) => state.address === shared);
    const names = listed.map(({ address }) => `the node at ${formatAddress(address)}`).toSorted();
    if (self.address === shared) names.unshift("this node");
    const warning =
      `Several nodes announce the address ${shared}: ${names.join(", ")}. Each node needs its own, at which the others reach it: ` +
      "restart them with --addr host:port, or correct cluster-announce-ip, cluster-announce-hostname and cluster-announce-port";
    if (warning !== this.#lastWarning) this.#options.logger.warning(warning);
    this.#lastWarning = warning;
  }

  #askPromises(addresses: readonly Address[], gaveWay: readonly string[]): void {
    const founder = this.#options.self().address;
    let open = addresses.length;
    let refused = false;
    const offsetsMs: number[] = [];
    const settle = (): void => {
      if (this.#stopped || open > 0) return;
      if (refused)
        this.#wait(`not all nodes gave this node their bootstrap vote. ${lostBootstrapNodeAdvice}`);
      // It may have given way itself while it asked.
      else if (this.#options.self().promisedTo !== founder) this.#again();
      else this.#options.found(offsetsMs);
    };
    for (const address of addresses) {
      this.#call(address, ["RAFT.BOOTSTRAP", "PROMISE", founder, ...gaveWay], (answer) => {
        const value = replyOf(answer);
        if (value?.kind !== "simple") refused = true;
        // From feature level 17 on, the time follows the OK.
        else offsetsMs.push((Number(value.text.slice(3)) || Infinity) - this.#options.clock.monotonicMs());
        open--;
        settle();
      });
    }
    settle();
  }

  #call(address: Address, args: readonly string[], done: (answer: RemoteAnswer) => void): void {
    const { network, clock, credentials } = this.#options;
    const { host, port } = address;
    const timeoutMs = callTimeoutMsOf(this.#options.config);
    callRemote({ network, clock, credentials, args, host, port, timeoutMs }, (answer, route) => {
      if (this.#stopped) return;
      this.#options.choice.answered(address, route);
      done(answer);
    });
  }

  #wait(notice: string): void {
    if (notice !== this.#lastNotice) this.#options.logger.notice(`Waiting to form a cluster: ${notice}`);
    this.#lastNotice = notice;
    this.#lastFailures = this.survey.failuresText;
    this.#again();
  }

  #again(): void {
    if (!this.#stopped) this.#timer = this.#options.clock.after(roundPauseMs, () => this.#round());
  }
}

/** Such a node has chosen a lower address since its vote. The vote stands, so it is no candidate. */
function hasVotedForHigher({ address, promisedTo }: BootstrapState): boolean {
  return promisedTo > address;
}

/** Whether a node will never found: it has promised to join one with a lower address. */
function hasGivenWay({ address, promisedTo }: BootstrapState): boolean {
  return promisedTo !== "" && promisedTo < address;
}
