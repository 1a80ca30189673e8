// The address of a node as a client is shown it. That depends on the client's connection (TLS or not, IPv4 or IPv6), and on what the node
// announces for clients behind NAT with the cluster-announce-client-* options. Nodes reach each other at their own addresses.

/** What a node announces to clients; "" and 0 where its own address applies. */
export interface Announced {
  readonly ipv4: string;
  readonly ipv6: string;
  readonly port: number;
  readonly tlsPort: number;
}

export const nothingAnnounced: Announced = { ipv4: "", ipv6: "", port: 0, tlsPort: 0 };

/** How a client is connected. */
export interface ClientLink {
  readonly isEncrypted?: boolean;
  /** 4 also for a unix socket. Missing for nodes and vlot's own tools, which are shown the nodes' own addresses. */
  readonly ipVersion?: 4 | 6 | undefined;
}

export interface NodeAddress {
  readonly host: string;
  /** Equal to `tlsPort` on a node that has no plain port. */
  readonly port: number;
  /** 0 for none. */
  readonly tlsPort: number;
}

/** Where a client reaches a node; `port` is the one for its kind of connection. */
export function addressFor(link: ClientLink, own: NodeAddress, announced: Announced): NodeAddress {
  const shown = link.ipVersion === undefined ? nothingAnnounced : announced;
  const tlsPort = own.tlsPort === 0 ? 0 : shown.tlsPort || own.tlsPort;
  const usesTls = tlsPort !== 0 && (link.isEncrypted === true || own.port === own.tlsPort);
  return {
    host: (link.ipVersion === 6 ? shown.ipv6 : shown.ipv4) || own.host,
    port: usesTls ? tlsPort : shown.port || own.port,
    tlsPort,
  };
}

/** Begins the names of the replicated settings that hold what the nodes of a shard announce; the node's id follows. */
export function announcementPrefix(shardId: string): string {
  return `client-address ${shardId} `;
}

/** Whether this is the name of such a setting, for any shard. */
export function isAnnouncement(name: string): boolean {
  return name.startsWith("client-address ");
}

/** The text of that setting: "" when nothing is announced. */
export function formatAnnounced({ ipv4, ipv6, port, tlsPort }: Announced): string {
  return ipv4 === "" && ipv6 === "" && port === 0 && tlsPort === 0 ? "" : [ipv4, ipv6, port, tlsPort].join();
}

/** What a node announces according to the replicated `settings`. */
export function announcedIn(
  settings: ReadonlyMap<string, string>,
  shardId: string,
  nodeId: number,
): Announced {
  const text = settings.size === 0 ? "" : (settings.get(announcementPrefix(shardId) + nodeId) ?? "");
  if (text === "") return nothingAnnounced;
  const [ipv4 = "", ipv6 = "", port, tlsPort] = text.split(",");
  return { ipv4, ipv6, port: Number(port) || 0, tlsPort: Number(tlsPort) || 0 };
}
