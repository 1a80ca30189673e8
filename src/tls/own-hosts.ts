// The names and addresses by which clients may reach this node, for the certificate that it issues to itself.

import { hostname } from "node:os";
import type { Config } from "../config/config.ts";
import { ownAddresses } from "../platform/own-addresses.ts";

/** `announced` is the host at which other nodes reach this one. A name in `join` may be that of a load balancer. */
export function ownHostsOf(config: Config, announced: string | null): readonly string[] {
  const hosts = [
    announced ?? "",
    config.get("addr")?.host ?? "",
    config.get("cluster-announce-hostname"),
    config.get("cluster-announce-ip"),
    config.get("cluster-announce-client-ipv4"),
    config.get("cluster-announce-client-ipv6"),
    ...config.get("join").map(({ host }) => host),
    hostname(),
    "localhost",
    ...ownAddresses().map(({ address }) => address),
  ];
  return [...new Set(hosts)].filter((host) => /^[\w.:-]+$/.test(host));
}
