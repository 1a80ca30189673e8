// Predicts whether all nodes can link during and after a rolling restart, in whatever order they restart. It follows the rules by which links
// are opened (tls/security.ts) and accepted (commands/raft/known-nodes.ts, peer/link-admission.ts), and grants no access itself.

import type { LinkCertificates, LinkEnd, NodeLinks } from "../../engine/ports/restart-links.ts";
import { faultsOf, type Use } from "../../tls/certificate-checks.ts";

export interface LinkedNode extends NodeLinks {
  readonly address: string;
  /** As in `SurveyedNode` and `RestartStatus`. */
  readonly shard: number;
  readonly process: string;
}

/** The first reason why a node would not start beside the others, or would be cut off; null if there is none. O(nodes²). */
export function linkConflict(nodes: readonly LinkedNode[], nowMs: number): string | null {
  // The message names a node whose options have changed, if one has a problem.
  const isSame = ({ next, running }: LinkedNode): number => Number(Bun.deepEquals(next, running));
  for (const node of nodes.toSorted((one, other) => isSame(one) - isSame(other)))
    for (const other of nodes.filter(({ process }) => process !== node.process)) {
      const problem = node.addressProblem ?? portConflict(node, other) ?? pairConflict(node, other, nowMs);
      if (problem !== null) return `${node.address}: cannot restart: ${problem}`;
    }
  return null;
}

/** Nodes with one host that have a port in common already are in different networks, behind that host. */
function portConflict(node: LinkedNode, other: LinkedNode): string | null {
  const port = commonPort(node.next, other.next);
  if (port === undefined || commonPort(node.running, other.running) !== undefined) return null;
  return `it would listen on port ${port}, as would ${other.address} on the same machine. Give each its own port.`;
}

function commonPort(one: LinkEnd, other: LinkEnd): number | undefined {
  return one.host === other.host ? one.ports.find((port) => other.ports.includes(port)) : undefined;
}

function pairConflict(node: LinkedNode, other: LinkedNode, nowMs: number): string | null {
  const problemOf = (from: LinkEnd, to: LinkEnd): string | null =>
    accessProblem(from, to, nowMs) ?? (node.shard === other.shard ? nameProblem(from, to) : null);
  const between = (one: LinkEnd, two: LinkEnd): string | null => problemOf(one, two) ?? problemOf(two, one);
  const meanwhile = between(node.next, other.running);
  // Nodes that cannot link now lose nothing, and the restart may be what repairs them.
  if (meanwhile !== null && between(node.running, other.running) === null)
    return `with its new options it could not link with ${other.address}, because ${meanwhile}`;
  const afterwards = between(node.next, other.next);
  return (
    afterwards && `it could not link with ${other.address} once both have restarted, because ${afterwards}`
  );
}

function accessProblem(from: LinkEnd, to: LinkEnd, nowMs: number): string | null {
  if (from.tokenIds.some((id) => to.tokenIds.includes(id))) return null;
  if (from.requiresToken || to.requiresToken) {
    const ids = [from, to].map(({ tokenIds }) => tokenIds.join(",") || "none").join(" and ");
    return (
      `they have no cluster-token in common (ids: ${ids}).\n` +
      "To replace a token, give all nodes NEW,OLD first. To introduce or remove one, give all nodes a cluster-password meanwhile."
    );
  }
  const fault =
    from.certificates === null || to.certificates === null
      ? "one requires TLS, and the other has tls-cluster no.\nGive all nodes tls-cluster optional first."
      : handshakeProblem(from.certificates, to.certificates, to.host, nowMs);
  if (fault !== null && (from.sendsOnlyTls || to.acceptsOnlyTls)) return fault;
  if (fault === null && to.logsInByCertificate && !from.hasPassword) return null;
  if (from.logins.some((login) => to.acceptedLogins.includes(login))) return null;
  return from.hasPassword
    ? "they differ in cluster-user or cluster-password.\nTo change that login, first run: ACL SETUSER <cluster-user> on >old >new +raft.peer"
    : "one needs a login, and the other has no cluster-password.\nFirst run CONFIG SET cluster-password on every node, and add it to their files.";
}

function handshakeProblem(
  from: LinkCertificates,
  to: LinkCertificates,
  host: string,
  nowMs: number,
): string | null {
  if (!from.versions.some((version) => to.versions.includes(version)))
    return "they have none of tls-protocols in common.";
  const [fault] = faultsOf([useOf("server", to, from), useOf("client", from, to)], nowMs, host);
  if (fault === undefined) return null;
  return `${fault.text}.${fault.kind === "chain" ? "\nTo change the CA, have all nodes trust both first." : ""}`;
}

function useOf(role: Use["role"], owner: LinkCertificates, verifier: LinkCertificates): Use {
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  const { certFile, chain } = owner[role];
  const [own, ...others] = chain.map((pem) => new X509Certificate(pem));
  return {
    role,
    keyPair: { certFile, certificates: [own!, ...others] },
    authorities: verifier[role].authorities,
  };
}

function nameProblem(from: LinkEnd, to: LinkEnd): string | null {
  const names = [from.clusterName, to.clusterName];
  if (names[0] === names[1] || names.includes(null)) return null;
  if (names.includes("") && to.isWhereItJoined) return null;
  return (
    `they differ in cluster-name (${names.map((name) => JSON.stringify(name)).join(" and ")}).\n` +
    "To rename the cluster, stop all nodes, and start them with the new name."
  );
}
