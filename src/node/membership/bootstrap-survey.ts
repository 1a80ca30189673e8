// Finds the nodes that `join` leads to, for bootstrap.ts. An entry may be the address of one node, a name for several addresses, or the
// address of a load balancer. A node that answers tells its own address, at which it is asked from then on, and the nodes that it knows.
//
// With a list of addresses, `bootstrap-expect` is a majority of the list. Otherwise the number of nodes is not known in advance, so before a
// node bootstraps a cluster it makes sure that it has not overlooked another group of nodes, or a cluster:
//
//   a name             most of its addresses must answer
//   a load balancer    many further connections must lead to no new node. If some fail, so few may that no other group can pass this test too

import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress, parseAddress } from "../../config/parse-value.ts";
import { refusalForNode } from "../../resp/link-errors.ts";
import type { Network } from "../../peer/connection.ts";
import type { RemoteAnswer } from "../../calls/resp-client.ts";
import { type BootstrapState, bootstrapStateOf, textsOf } from "./bootstrap-state.ts";
import { callTimeoutMsOf } from "./call-timeouts.ts";
import { addressesOf, findSharedNames, type SharedName } from "./join-addresses.ts";

export interface SurveyOptions {
  readonly config: Config;
  readonly network: Network;
  readonly logger: Logger;
  readonly addresses: readonly Address[];
  readonly self: () => BootstrapState;
  /** `done` is not called once the node has stopped looking. */
  readonly call: (address: Address, args: readonly string[], done: (answer: RemoteAnswer) => void) => void;
}

/** What an address has answered. */
export interface SeenNode {
  readonly address: Address;
  readonly state: BootstrapState;
}

/** A balancer that picks among four nodes at random misses one of them in so many connections once in a million times. */
const sampleCount = 48;
const samplesAtOnce = 24;
/** If half of all connections succeed, so many of so many do less than once in a billion times. */
const largeSampleCount = 240;
const answeredShareMin = 0.7;
const knownMax = 128;
const shownFailuresMax = 3;

/** One for each search for a cluster. */
export class BootstrapSurvey {
  readonly #options: SurveyOptions;
  /** The nonces of the nodes that have been heard of, by their own addresses. A node that does not answer there is forgotten. */
  readonly #known = new Map<string, string>();
  /** Entries of `join` at which a node with another address has answered, and those addresses. */
  readonly #indirect = new Map<string, Set<string>>();
  /** The last failure that was logged for each address. */
  readonly #failures = new Map<string, string>();
  /** Why addresses could not be asked since the last `run` began. */
  readonly #roundFailures = new Map<string, string>();
  /** Addresses and nonces of the nodes that have answered in the last round. Only these are passed on, so that a dead node is forgotten. */
  #present: readonly string[] = [];
  #names: readonly SharedName[] = [];
  /** The nodes beside which the last sample has shown no other. */
  #sampledBeside = "";

  constructor(options: SurveyOptions) {
    this.#options = options;
  }

  /** The different failures of this round, each as a clause that begins with a semicolon. */
  get failuresText(): string {
    return [...Map.groupBy([...this.#roundFailures.keys()].sort(), (each) => this.#roundFailures.get(each))]
      .slice(0, shownFailuresMax)
      .map(([failure, addresses]) => `; cannot ask ${addresses.join(", ")}: ${failure}`)
      .join("");
  }

  /** Asks every address once. */
  run(done: (found: readonly SeenNode[]) => void): void {
    const { addresses, config, network } = this.#options;
    this.#roundFailures.clear();
    findSharedNames(network, addresses, callTimeoutMsOf(config), (names) => {
      this.#names = names;
      const listed = [...addresses, ...addressesOf(names)];
      this.#askListedAndKnown(listed, (found) => {
        if (found.some(({ state }) => this.#isOwnCluster(state))) return done(found);
        for (const node of found) this.#learn(node);
        this.#present = [...new Map(found.map(({ state }) => [state.address, state.nonce]))].flat();
        this.#askStates(this.#candidatesBeside(listed, found), (more) =>
          this.#exchange([...found, ...more], done),
        );
      });
    });
  }

  /** Whether consecutive connections to this address may reach different nodes. */
  isBalancer(address: Address): boolean {
    const isName = this.#names.some(({ name }) => formatAddress(name) === formatAddress(address));
    return isName || (this.#indirect.get(formatAddress(address))?.size ?? 0) > 1;
  }

  /** A node with this address and nonce has called. Returns the addresses and nonces of those that have answered here, in turn. */
  introduce(address: string, nonce: string): readonly string[] {
    this.#remember(address, nonce);
    return this.#present;
  }

  /** `done` gets the reason why there may be more nodes than `found`, the result of the last `run`; or null. */
  checkComplete(found: readonly SeenNode[], done: (doubt: string | null) => void): void {
    const answered = new Set(found.map(({ address }) => formatAddress(address)));
    const isMostAnswered = (all: readonly Address[]): boolean =>
      2 * all.filter((each) => answered.has(formatAddress(each))).length > all.length;
    const silent = this.#names.find(({ families }) => !families.some(isMostAnswered));
    if (silent !== undefined) return done(`no more than half of the addresses of ${silent.name.host} answer`);
    const nonces = new Set([this.#options.self().nonce, ...found.map(({ state }) => state.nonce)]);
    if ([...this.#known.values()].some((nonce) => !nonces.has(nonce)))
      return done("further nodes are being asked");
    const beside = [...nonces, ...this.#indirect.keys()].sort().join();
    if (beside === this.#sampledBeside) return done(null);
    const indirect = this.#options.addresses.filter((each) => this.#indirect.has(formatAddress(each)));
    this.#sample(indirect, sampleCount, [], (first) => {
      const failing = indirect.filter((each) => this.isBalancer(each) && countAt(each, first) < sampleCount);
      this.#sample(failing, largeSampleCount, [], (second) => {
        if ([...first, ...second].some(({ state }) => !nonces.has(state.nonce) || this.#isOwnCluster(state)))
          return done("further nodes are being asked");
        const weak = failing.find((each) => countAt(each, second) < answeredShareMin * largeSampleCount);
        if (weak !== undefined) return done(`too many connections to ${formatAddress(weak)} fail`);
        this.#sampledBeside = beside;
        done(null);
      });
    });
  }

  #isOwnCluster({ clusterName, member }: BootstrapState): boolean {
    return member && clusterName === this.#options.self().clusterName;
  }

  #sample(
    addresses: readonly Address[],
    leftCount: number,
    samples: SeenNode[],
    done: (samples: readonly SeenNode[]) => void,
  ): void {
    if (leftCount <= 0 || addresses.length === 0) return done(samples);
    this.#askStates(
      addresses.flatMap((each) => Array.from({ length: samplesAtOnce }, () => each)),
      (found) => {
        for (const node of found) this.#learn(node);
        this.#sample(addresses, leftCount - samplesAtOnce, [...samples, ...found], done);
      },
    );
  }

  #learn({ address, state }: SeenNode): void {
    const dialed = formatAddress(address);
    const isListed = this.#options.addresses.includes(address);
    this.#forgetOldAddresses(dialed, state);
    if (state.address === dialed && !this.#indirect.has(dialed)) return;
    if (isListed)
      this.#indirect.set(dialed, (this.#indirect.get(dialed) ?? new Set<string>()).add(state.address));
    this.#remember(state.address, state.nonce);
  }

  /** A node may choose another address after its first answer, or at a restart. Its entry in `join` is no load balancer for that. */
  #forgetOldAddresses(dialed: string, { address, nonce }: BootstrapState): void {
    const former = [...this.#known].flatMap(([text, each]) =>
      each === nonce && text !== address ? text : [],
    );
    for (const text of former) {
      this.#known.delete(text);
      for (const behind of this.#indirect.values()) behind.delete(text);
    }
    const behind = address === dialed ? this.#indirect.get(dialed) : undefined;
    for (const text of behind ?? []) if (!this.#known.has(text)) behind?.delete(text);
  }

  #remember(address: string, nonce: string): void {
    const fits = this.#known.size < knownMax || this.#known.has(address);
    if (fits && parseAddress(address, null) !== null) this.#known.set(address, nonce);
  }

  #askListedAndKnown(listed: readonly Address[], done: (found: readonly SeenNode[]) => void): void {
    const known = new Map(this.#known);
    const skipped = new Set([this.#options.self().address, ...listed.map(formatAddress)]);
    const unlisted = [...known.keys()]
      .filter((text) => !skipped.has(text))
      .map((text) => parseAddress(text, null)!);
    this.#askStates([...listed, ...unlisted], (answers) => {
      // An address that a node has announced by mistake, such as a loopback address, may lead to an unrelated one.
      const found = answers.filter(
        ({ address, state }) => listed.includes(address) || known.get(formatAddress(address)) === state.nonce,
      );
      for (const [text, nonce] of known)
        if (this.#known.get(text) === nonce && !found.some(({ state }) => state.nonce === nonce))
          this.#known.delete(text);
      done(found);
    });
  }

  /** The nodes that this one or a found one has promised to join, and that have not been asked: they may have bootstrapped the cluster. */
  #candidatesBeside(listed: readonly Address[], found: readonly SeenNode[]): Address[] {
    const states = [this.#options.self(), ...found.map(({ state }) => state)];
    const candidates = new Set(states.map(({ promisedTo }) => promisedTo));
    for (const { address } of states) candidates.delete(address);
    for (const address of listed) candidates.delete(formatAddress(address));
    return [...candidates].flatMap((text) => parseAddress(text, null) ?? []);
  }

  /** Tells the others of this node, and hears whom they know: a balancer may lead one node to the same other each time. */
  #exchange(found: readonly SeenNode[], done: (found: readonly SeenNode[]) => void): void {
    const self = this.#options.self();
    const others = found.filter(
      ({ state }) => state.nonce !== self.nonce && state.clusterName === self.clusterName && !state.member,
    );
    let open = others.length;
    const { addresses, config } = this.#options;
    // With one entry for all nodes, the node there hears of the others only from them.
    const isOnlyEntry = addresses.length === 1 && config.get("bootstrap-expect") > 1;
    if ((this.#known.size === 0 && !isOnlyEntry) || open === 0) return done(found);
    for (const { address } of others)
      this.#options.call(address, ["RAFT.BOOTSTRAP", "MEET", self.address, self.nonce], (answer) => {
        const texts = textsOf(answer.kind === "reply" ? answer.value : null);
        for (let at = 0; at + 1 < texts.length; at += 2)
          if (!this.#known.has(texts[at]!)) this.#remember(texts[at]!, texts[at + 1]!);
        if (--open === 0) done(found);
      });
  }

  #askStates(addresses: readonly Address[], done: (found: readonly SeenNode[]) => void): void {
    const found: SeenNode[] = [];
    let open = addresses.length;
    if (open === 0) return done(found);
    for (const address of addresses)
      this.#options.call(address, ["RAFT.BOOTSTRAP", "STATE"], (answer) => {
        this.#logFailure(formatAddress(address), answer);
        const state = bootstrapStateOf(textsOf(answer.kind === "reply" ? answer.value : null));
        if (state !== null) found.push({ address, state });
        if (--open === 0) done(found);
      });
  }

  /** Says why a node cannot be asked, such as a certificate for another host or a wrong password. */
  #logFailure(address: string, answer: RemoteAnswer): void {
    const error = answer.kind === "reply" && answer.value.kind === "error" ? answer.value.text : "";
    const failure = answer.kind === "reply" ? refusalForNode(error) : answer.reason;
    if (failure !== "" && failure !== this.#failures.get(address))
      this.#options.logger.notice(`Cannot ask ${address} whether it is in a cluster: ${failure}`);
    if (failure !== "") this.#roundFailures.set(address, failure);
    // A balancer with one dead node behind it would fail and succeed in turns.
    if (failure !== "" || !this.#indirect.has(address)) this.#failures.set(address, failure);
  }
}

function countAt(address: Address, samples: readonly SeenNode[]): number {
  return samples.filter((each) => each.address === address).length;
}
