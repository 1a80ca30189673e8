// What `vlot demo` prints when its cluster runs: where the nodes are, and what to type.

import { relative } from "node:path";
import type { DemoGateway, MissingGateway } from "./demo-gateway.ts";
import type { DemoNode, DemoPlan } from "./demo-node.ts";

/** The text, for nodes by their shards. */
export function welcome(
  shards: readonly (readonly DemoNode[])[],
  gateway: DemoGateway | MissingGateway,
  plan: DemoPlan,
): string {
  const { directory, certificates } = plan;
  const [firstShard = []] = shards;
  const [first, , third] = firstShard;
  const last = shards.length > 1 ? shards.at(-1)?.at(-1)?.port : (third ?? first)?.port;
  const protocol = certificates === null ? "http" : "https";
  const { authority, certificate, key } = certificates ?? {};
  const flags =
    certificates === null ? "" : ` --tls --cacert ${authority} --cert ${certificate} --key ${key}`;
  const cli = `redis-cli${flags}`;
  // A browser presents no client certificate, so its user must log in.
  const browserHint =
    certificates === null
      ? `Open the web console at any of the http addresses above.`
      : `Open the web console at any of the https addresses above. First create a user with a password:\n  ${cli} -p ${first?.port} ACL SETUSER me on '>secret' '~*' '&*' +@all`;
  const size =
    shards.length === 1 ? firstShard.length : `${shards.length} shards with ${firstShard.length} nodes each`;
  const tries = shards.length === 1 ? triesOfOne : triesOfSeveral;
  return `
A cluster of ${size} is running on this machine. Its data is in ${directory}:
${shards.map((nodes) => nodes.map((node) => placeOf(node, protocol)).join("\n")).join("\n\n")}

${gatewayText(gateway, cli)}

${browserHint}

Try it, in another terminal:
${tries(cli, first?.port ?? 0, last ?? 0)}
  kill -9 ${first?.process.pid}                                              (the cluster continues while a majority runs)
  ${relative(process.cwd(), process.execPath)} status 127.0.0.1:${last}${flags}

Ctrl-C stops the cluster.
`;
}

function placeOf({ port, webPort, process: child }: DemoNode, protocol: string): string {
  return `  127.0.0.1:${port}   process ${child.pid}   ${protocol}://127.0.0.1:${webPort}`;
}

function gatewayText(gateway: DemoGateway | MissingGateway, cli: string): string {
  if (gateway.kind === "missing")
    return `There is no gateway, because ${gateway.reason}. For an application, start nodes with --standalone yes.`;
  return `\
Connect an application to the gateway. It acts as one Redis server, and keeps its connections when a node dies:
  127.0.0.1:${gateway.port}   process ${gateway.process.pid}
  ${cli} -p ${gateway.port} -r -1 -i 0.2 INCR visits                     (keeps counting when you kill a node)`;
}

function triesOfOne(cli: string, first: number, last: number): string {
  return `\
  ${cli} -p ${first} INCR counter:1
  ${cli} -p ${last} INCR counter:1                               (MOVED to the leader, or the next number)
  ${cli} -p ${last} RAFT.CONFIG SET follower-proxy yes           (this node now forwards to the leader)
  ${cli} -p ${last} INCR counter:1
  ${cli} -p ${first} RAFT.INFO`;
}

function triesOfSeveral(cli: string, first: number, last: number): string {
  return `\
  ${cli} -c -p ${first} INCR counter:1                            (-c follows redirects to the key's shard)
  ${cli} -c -p ${first} INCR counter:2
  ${cli} -c -p ${last} MSET {user:1}:name Ada {user:1}:age 36   (the {hash tag} keeps both keys in one slot)
  ${cli} -p ${last} RAFT.CONFIG SET follower-mode standalone     (this node now acts as one server with all keys)
  ${cli} -p ${last} MSET alice 100 bob 0                         (one transaction on two shards)
  ${cli} -p ${last} DBSIZE
  ${cli} -p ${last} INFO crossshard`;
}
