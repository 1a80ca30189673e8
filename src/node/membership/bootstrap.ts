// A cluster that starts itself: every node is given the same line, `--bootstrap-expect 3 --join a,b,c`, in any order and
// at any restart. A node with an empty directory asks the listed addresses what they are:
//   · one is a member already: join its cluster (also what a node with a wiped disk does);
//   · as many empty nodes as expected see each other: the one with the lowest address founds the cluster once all the
//     others have promised to join it and nobody else; the rest find it a member in their next round.
// A node need not be listed to be the founder, so a node that somebody has promised to join is asked as well.
//
// Two clusters can never come of it, as long as the expected number is a majority of the nodes there are. A founder needs
// the promise of all it counts, its own included, so two founders would share a node that promised itself to both. But
// promises are on disk, and a node takes one back only for a founder with a lower address, and only if its own candidate
// for it was itself or has meanwhile made such a promise too. Promises thus only ever move to lower addresses: who once
// gave way to another never founds any more, and who has founded is a member and gives way to nobody. (A candidate that
// is lost for good after others promised to join it blocks them, for nobody can know that it founded nothing.)

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress, parseAddress } from "../../config/parse-value.ts";
import type { Network } from "../../peer/connection.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { callRemote } from "../requests/remote-call.ts";
import type { RemoteAnswer } from "../requests/resp-client.ts";
import type { Credentials } from "../../peer/hello.ts";

/** What a node says of itself to one that wants to found or join. */
export interface BootstrapState {
  readonly member: boolean;
  /** It has `voting no`: it neither bootstraps a cluster nor counts among the expected nodes. */
  readonly isNonVoting?: boolean;
  /** Where it is reached, `host:port`. */
  readonly address: string;
  /** Drawn at start: tells a node that it is talking to itself. */
  readonly nonce: string;
  /** Nodes of another name are not counted. */
  readonly clusterName: string;
  /** Address of the node that it has promised to join; "" when none. */
  readonly promisedTo: string;
}

export interface BootstrapOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly credentials: Credentials | null;
  readonly addresses: readonly Address[];
  /** Nodes that must see each other before one founds; 0 joins only. */
  readonly expect: number;
  readonly self: () => BootstrapState;
  /** Stores a promise, durably on return. */
  readonly storePromise: (founder: string) => void;
  /** Gets the clocks of the nodes that have voted, as `ClockReadings.offsetsMs`. */
  readonly found: (offsetsMs: readonly number[]) => void;
  readonly join: (addresses: readonly Address[]) => void;
}

/** What one of the listed addresses has answered. */
interface SeenNode {
  readonly address: Address;
  readonly state: BootstrapState;
}

const roundPauseMs = 200;
const callTimeoutMs = 1000;

/** Looks for a cluster to join, or founds it, in rounds until `stop` is called. */
export class Bootstrap {
  readonly #options: BootstrapOptions;
  #timer: Timer | null = null;
  #stopped = false;
  #lastNotice = "";
  #lastWarning = "";
  /** The last failure that was logged for each address. */
  readonly #failures = new Map<string, string>();

  constructor(options: BootstrapOptions) {
    this.#options = options;
    this.#timer = options.clock.after(0, () => this.#round());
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
    this.#askStates(this.#options.addresses, (listed) => {
      if (listed.some(({ state }) => state.member)) return this.#decide(listed);
      this.#askStates(this.#unlistedCandidates(listed), (unlisted) => this.#decide([...listed, ...unlisted]));
    });
  }

  /** The nodes that this one or a listed one has promised to join, and that are not listed themselves. */
  #unlistedCandidates(listed: readonly SeenNode[]): Address[] {
    const states = [this.#options.self(), ...listed.map(({ state }) => state)];
    const candidates = new Set(states.map(({ promisedTo }) => promisedTo));
    for (const { address } of states) candidates.delete(address);
    for (const address of this.#options.addresses) candidates.delete(formatAddress(address));
    return [...candidates].flatMap((text) => parseAddress(text, null) ?? []);
  }

  #askStates(addresses: readonly Address[], done: (found: readonly SeenNode[]) => void): void {
    const found: SeenNode[] = [];
    let open = addresses.length;
    if (open === 0) return done(found);
    for (const address of addresses) {
      this.#call(address, ["RAFT.BOOTSTRAP", "STATE"], (value) => {
        const state = stateOf(value);
        if (state !== null) found.push({ address, state });
        if (--open === 0) done(found);
      });
    }
  }

  #decide(found: readonly SeenNode[]): void {
    if (this.#stopped) return;
    const self = this.#options.self();
    const kin = found.filter(({ state }) => state.clusterName === self.clusterName);
    this.#warnOfSharedAddress(self, kin);
    const members = kin.filter(({ state }) => state.member);
    if (members.length > 0) {
      this.#options.join(members.map(({ address }) => address));
      return this.#again();
    }
    // A node may be listed under several addresses, and this one among them.
    const byNonce = new Map(
      kin.filter(({ state }) => state.isNonVoting !== true).map((node) => [node.state.nonce, node]),
    );
    byNonce.delete(self.nonce);
    const others = [...byNonce.values()];
    const { expect } = this.#options;
    if (expect === 0 || self.isNonVoting === true)
      return this.#wait(`no reachable node in --join is in a cluster yet`);
    if (others.length + 1 < expect)
      return this.#wait(`${others.length + 1} of ${expect} expected nodes are reachable`);
    const states = others.map(({ state }) => state);
    const [lowest] = states.map(({ address }) => address).toSorted();
    if (lowest === self.address) return this.#wait("another node announces this node's address");
    if (lowest !== undefined && lowest < self.address)
      return this.#wait(
        `the node that announces the lowest address, ${lowest}, is to create it; see its log`,
      );
    const gaveWay = states.filter(hasGivenWay).map(({ address }) => address);
    if (!this.promise(self.address, gaveWay)) {
      return this.#wait(
        `this node gave its bootstrap vote to ${self.promisedTo}, which may have created a cluster`,
      );
    }
    const addresses = others.map(({ address }) => address);
    this.#askPromises(addresses, gaveWay);
  }

  /** Of nodes with one address, none can be the lowest, and only one can be a member. */
  #warnOfSharedAddress(self: BootstrapState, found: readonly SeenNode[]): void {
    const others = found.filter(({ state }) => state.nonce !== self.nonce);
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
      if (refused) this.#wait("not all nodes gave this node their bootstrap vote");
      // It may have given way itself while it asked.
      else if (this.#options.self().promisedTo !== founder) this.#again();
      else this.#options.found(offsetsMs);
    };
    for (const address of addresses) {
      this.#call(address, ["RAFT.BOOTSTRAP", "PROMISE", founder, ...gaveWay], (value) => {
        if (value?.kind !== "simple") refused = true;
        // From feature level 17 on, the time follows the OK.
        else offsetsMs.push((Number(value.text.slice(3)) || Infinity) - this.#options.clock.monotonicMs());
        open--;
        settle();
      });
    }
    settle();
  }

  #call(address: Address, args: readonly string[], done: (value: ReplyValue | null) => void): void {
    const { network, clock, credentials } = this.#options;
    const { host, port } = address;
    callRemote({ network, clock, credentials, args, host, port, timeoutMs: callTimeoutMs }, (answer) => {
      if (this.#stopped) return;
      if (args[1] === "STATE") this.#logFailure(formatAddress(address), answer);
      done(answer.kind === "reply" ? answer.value : null);
    });
  }

  /** Says why a node cannot be asked, such as a certificate for another host or a wrong password. */
  #logFailure(address: string, answer: RemoteAnswer): void {
    const error = answer.kind === "reply" && answer.value.kind === "error" ? answer.value.text : "";
    const failure = answer.kind === "reply" ? error : answer.reason;
    if (failure !== "" && failure !== this.#failures.get(address))
      this.#options.logger.notice(`Cannot ask ${address} whether it is in a cluster: ${failure}`);
    this.#failures.set(address, failure);
  }

  #wait(notice: string): void {
    if (notice !== this.#lastNotice) this.#options.logger.notice(`Waiting to form a cluster: ${notice}`);
    this.#lastNotice = notice;
    this.#again();
  }

  #again(): void {
    if (!this.#stopped) this.#timer = this.#options.clock.after(roundPauseMs, () => this.#round());
  }
}

/** The fields of RAFT.BOOTSTRAP STATE's answer, in this order. */
export function bootstrapFields(state: BootstrapState): readonly string[] {
  const { member, address, nonce, clusterName, promisedTo } = state;
  const empty = state.isNonVoting === true ? "non-voting" : "empty";
  return [member ? "member" : empty, address, nonce, clusterName, promisedTo];
}

function stateOf(value: ReplyValue | null): BootstrapState | null {
  if (value?.kind !== "array" || value.items.length !== 5) return null;
  const texts = value.items.map((item) => (item.kind === "bulk" ? item.text : ""));
  const [standing = "", address = "", nonce = "", clusterName = "", promisedTo = ""] = texts;
  return {
    member: standing === "member",
    isNonVoting: standing === "non-voting",
    address,
    nonce,
    clusterName,
    promisedTo,
  };
}

/** Whether a node will never found: it has promised to join one with a lower address. */
function hasGivenWay({ address, promisedTo }: BootstrapState): boolean {
  return promisedTo !== "" && promisedTo < address;
}
