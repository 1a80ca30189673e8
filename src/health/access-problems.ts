// Why a tool could not query a cluster at all. That says nothing about whether the cluster works.

import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";

const loginRefusal = /^(NOAUTH|WRONGPASS|NOPERM|DENIED|ERR AUTH)/;

/** The one finding when no node has told its state because of how it was asked, or no other node is known; otherwise null. */
export function accessProblem(nodes: readonly NodeView[]): Finding | null {
  if (nodes.some(({ problem }) => problem === null)) return null;
  const refusing = nodes.find(({ problem }) => loginRefusal.test(problem ?? ""));
  const [first] = nodes;
  if (refusing !== undefined)
    return unknown(
      refusing,
      "Give --password (or VLOT_REQUIREPASS), and --user for a user other than default. The user needs INFO, CONFIG GET and CLUSTER.",
    );
  if (first === undefined || !first.isAway) return null;
  const advice = tlsAdvice(first.problem ?? "");
  if (advice !== null) return unknown(first, advice);
  if (nodes.length > 1) return null;
  return {
    ...unknown(
      first,
      "Check the address, ask another node, or start this one. A node that times out may be busy with a long script.",
    ),
    severity: "down",
  };
}

/** What to do if the reason why a node gave no answer points to TLS; otherwise null. */
export function tlsAdvice(problem: string): string | null {
  if (problem.startsWith("no TLS"))
    return "Check that this is the node's TLS port, that --cacert is the CA that signed its certificate, and that the certificate is valid for this host.";
  if (/connection closed|ECONNRESET|Protocol error/i.test(problem))
    return "The node accepts connections and then closes them. If you use --tls, it probably requires a client certificate: give --cert and --key. Otherwise, if it expects TLS, add --tls with --cacert.";
  return null;
}

function unknown({ address, problem }: NodeView, advice: string): Finding {
  return {
    severity: "risk",
    text: `The state of the cluster is unknown, because ${address} could not be queried: ${problem}`,
    advice,
    command: "",
  };
}
