// Which of its machine's addresses a node without a cluster announces, unless an option names one. The first rule that applies decides:
//
//   it joins a member that it reaches on another network than the given address     its own address on that network
//   `join` names several addresses, and one of them is its own                       that one
//   another node has answered                                                        its own address on the way there
//
// Until then it announces the default of advertised-address.ts. So does a node that only its own machine may reach.

import { isIpv4, isLoopbackHost } from "../../base/ip-address.ts";
import type { Address } from "../../config/option.ts";
import { parseAddress } from "../../config/parse-value.ts";
import type { CallingNode } from "../../calls/node-call.ts";
import type { Route } from "../../calls/resp-client.ts";
import { findNodeAt, type FoundNode } from "./address-probe.ts";
import { callTimeoutMsOf } from "./call-timeouts.ts";
import { resolveAll } from "./join-addresses.ts";
import type { Advertised, AnnounceableHosts } from "./relocation.ts";

export interface AddressChoiceOptions extends CallingNode {
  readonly advertised: Advertised;
  readonly announceableHosts?: AnnounceableHosts | undefined;
}

/** One for each node. */
export class AddressChoice {
  readonly #options: AddressChoiceOptions;
  #joinHost: string | null = null;
  #listedHost: string | null = null;
  #routeHost: string | null = null;
  #requestCount = 0;
  /** The names in `join` that have an IPv4 address, which more clients can use than an IPv6 one. */
  readonly #ipv4Names = new Set<string>();

  constructor(options: AddressChoiceOptions) {
    this.#options = options;
  }

  get address(): Address {
    const address = this.#options.advertised(null);
    return { ...address, host: this.#joinHost ?? this.#listedHost ?? this.#routeHost ?? address.host };
  }

  /** Looks for this node among `addresses`, unless it has a choice already. `done` is called before this returns unless names are resolved. */
  findAmong(addresses: readonly Address[], done: () => void): void {
    const { config, network } = this.#options;
    const hosts = this.#hosts;
    if (hosts.length === 0 || (this.#listedHost ?? this.#routeHost) !== null) return done();
    resolveAll(network, addresses, callTimeoutMsOf(config), (resolved) => {
      for (const [at, all] of resolved.entries())
        if (all.some(({ host }) => isIpv4(host))) this.#ipv4Names.add(addresses[at]!.host);
      const { port } = this.address;
      const rankOf = (each: Address): number => (each.port === port ? 0 : 2) + (isIpv4(each.host) ? 0 : 1);
      const [own] = resolved
        .flat()
        .filter(({ host }) => hosts.includes(host))
        .toSorted((a, b) => rankOf(a) - rankOf(b));
      // A single address may be a virtual one, which moves between the machines.
      if (own !== undefined && (addresses.length > 1 || hasSeveralOfOneFamily(resolved.flat())))
        this.#listedHost = own.host;
      done();
    });
  }

  /** A node has answered at `dialed`, during the search for a cluster. */
  answered(dialed: Address, route: Route | null): void {
    if (route === null || this.#routeHost !== null || route.localHost === route.remoteHost) return;
    if (isIpv4(route.localHost) || !this.#ipv4Names.has(dialed.host)) this.#routeHost = this.#hostOn(route);
  }

  /** Chooses the address for the cluster of the nodes at `addresses`. `done` is called before this returns if there is no choice. */
  chooseFor(addresses: readonly Address[], done: () => void): void {
    if (this.#hosts.length === 0) return done();
    const number = ++this.#requestCount;
    this.#findMember(addresses, (given) => {
      const announced = given?.state.member === true ? parseAddress(given.state.address, null) : null;
      const choose = (other: Route | null): void => {
        if (number !== this.#requestCount) return;
        this.#joinHost = this.#hostOn(other) ?? this.#listedHost ?? this.#hostOn(given?.route ?? null);
        done();
      };
      if (announced === null || announced.host === given?.route?.remoteHost || isLoopbackHost(announced.host))
        return choose(null);
      findNodeAt(this.#options, announced, (found) => {
        const route =
          typeof found !== "string" && found.state.nonce === given?.state.nonce ? found.route : null;
        choose(route?.remoteHost === given?.route?.remoteHost ? null : route);
      });
    });
  }

  /** Ends `chooseFor` without a call. */
  cancel(): void {
    this.#requestCount++;
  }

  /** `done` gets the first member that answers, else any node that does, else null. */
  #findMember(addresses: readonly Address[], done: (found: FoundNode | null) => void): void {
    let best: FoundNode | null = null;
    let openCount = addresses.length;
    if (openCount === 0) return done(null);
    for (const address of addresses)
      findNodeAt(this.#options, address, (found) => {
        if (best?.state.member === true) return;
        if (typeof found !== "string" && (found.state.member || best === null)) best = found;
        if (--openCount === 0 || best?.state.member === true) done(best);
      });
  }

  #hostOn(route: Route | null): string | null {
    return route !== null && this.#hosts.includes(route.localHost) ? route.localHost : null;
  }

  /** None if there is no other than the default. */
  get #hosts(): readonly string[] {
    const { advertised, announceableHosts } = this.#options;
    const { host } = advertised(null);
    const hosts = isLoopbackHost(host) ? [] : (announceableHosts?.() ?? []);
    return hosts.every((each) => each === host) ? [] : hosts;
  }
}

function hasSeveralOfOneFamily(addresses: readonly Address[]): boolean {
  return addresses.length > new Set(addresses.map(({ host }) => isIpv4(host))).size;
}
