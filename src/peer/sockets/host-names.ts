// Resolves host names without delaying disk syncs. The system's resolver blocks one of the few threads that also sync the log (two
// on two cores): with two lookups pending and a silent name server, a sync took ten seconds. So names are resolved by c-ares,
// which is part of Bun and blocks no thread: with a hundred lookups pending, syncs were as fast as ever. c-ares reads /etc/hosts
// and asks name servers. A name that it does not find may still be known to the system, from mDNS or another source in
// nsswitch.conf. The process asks the system for only one name at a time, which leaves the other threads to the disk.

import { messageOf } from "../../base/message-of.ts";

/** At least one address, the best first; or why there is none. */
export type Addresses = readonly string[] | string;

/** The errors of c-ares for silent or failing name servers. The system's resolver would wait for the same servers. */
const serversFailed: ReadonlySet<string> = new Set(["ETIMEOUT", "ESERVFAIL"]);
const rememberedMax = 1000;

/** Resolves names, and remembers the last working address of each. */
export class HostNames {
  /** Never rejects. May take half a minute. */
  readonly lookUp: (name: string) => Promise<Addresses>;
  readonly #reached = new Map<string, string>();

  constructor(lookUp: (name: string) => Promise<Addresses> = lookUpAnywhere) {
    this.lookUp = lookUp;
  }

  /** The address at which the host last answered. */
  lastReached(name: string): string | undefined {
    return this.#reached.get(name);
  }

  /** The host called `name` has answered at `address`. */
  reached(name: string, address: string): void {
    this.#reached.delete(name);
    this.#reached.set(name, address);
    for (const oldest of this.#reached.keys()) {
      if (this.#reached.size <= rememberedMax) break;
      this.#reached.delete(oldest);
    }
  }
}

const underWay = new Map<string, Promise<Addresses>>();

/** Concurrent lookups of a name share one answer. */
function lookUpAnywhere(name: string): Promise<Addresses> {
  followNameServers();
  let answer = underWay.get(name);
  if (answer === undefined) {
    answer = ask(name).finally(() => underWay.delete(name));
    underWay.set(name, answer);
  }
  return answer;
}

/**
 * c-ares reads the list of name servers only once. A new resolver reads it again, in 0.1 ms. If the list has changed, pending
 * lookups also go to the new servers.
 */
function followNameServers(): void {
  const { getServers, Resolver, setServers } = process.getBuiltinModule("node:dns");
  const servers = new Resolver().getServers();
  if (servers.join() !== getServers().join()) setServers(servers);
}

async function ask(name: string): Promise<Addresses> {
  const answer = await askWith("c-ares", name);
  return typeof answer === "string" && !serversFailed.has(answer) ? askSystem(name) : answer;
}

/** The latest lookup by the system's resolver, for which the next one waits. */
let systemsLast: Promise<unknown> = Promise.resolve();

function askSystem(name: string): Promise<Addresses> {
  const answer = systemsLast.then(() => askWith("system", name));
  systemsLast = answer;
  return answer;
}

async function askWith(backend: "c-ares" | "system", name: string): Promise<Addresses> {
  try {
    const found = await Bun.dns.lookup(name, { backend });
    return found.length === 0 ? "no address" : found.map(({ address }) => address);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : messageOf(error);
    return code.replace(/^DNS_/, "");
  }
}
