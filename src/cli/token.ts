// `vlot token`: makes a cluster's token, and derives from it what gateways and clients get.

import type { Environment } from "../base/environment.ts";
import { usageError } from "../config/config-error.ts";
import { formatAddress } from "../config/parse-value.ts";
import {
  clusterSecretBytes,
  clusterTokenText,
  gatewayPasswordBytes,
  gatewayTokenText,
} from "../config/tokens.ts";
import { passwordHash } from "../engine/permissions/password.ts";
import { defaultUserName } from "../engine/permissions/user.ts";
import { optionsIn, textOf } from "../health/reply-values.ts";
import { fillRandom } from "../platform/system-random.ts";
import { tokenAuthorityOf, type TokenKey } from "../tls/token-authority.ts";
import { ClusterError, RefusalError, RoutedClient } from "./backup/routed-client.ts";
import {
  connectionFlags,
  connectionUsage,
  nodeTarget,
  type NodeTarget,
  tokensOf,
} from "./connection-flags.ts";
import { withFailuresTold } from "./failures.ts";
import { printUsage, subcommandFlags } from "./flags.ts";

const usage = `Usage: vlot token                    print a new token for cluster-token
       vlot token --gateway [NODE]   create a user for a gateway, and print the value for its gateway-token
       vlot token --ca               print the CA certificate that TLS clients have to trust

Whoever has the cluster's token is an administrator, and can act as a node. --gateway and --ca need it. A gateway's token is revoked by
deleting its user.

  --name       name of the gateway's user (default: gateway- and random digits). Earlier tokens of that user stay valid, unless it is off

${connectionUsage}`;

const nameForm = /^[\w.@-]{1,64}$/;

/** Returns an exit status of the table in docs/reference/cli.md#exit-statuses. */
export function token(args: readonly string[], env: Environment): Promise<number> {
  const { words, flags } = subcommandFlags(
    "token",
    args,
    ["gateway", "name", "ca", ...connectionFlags, "help"],
    1,
  );
  if (flags.has("help")) return printUsage(usage);
  if (flags.has("gateway") && flags.has("ca")) throw usageError("give either --gateway or --ca", "CONFLICT");
  if (!flags.has("gateway") && (words.length > 0 || flags.has("name")))
    throw usageError("a node and --name are only for vlot token --gateway");
  if (!flags.has("gateway") && !flags.has("ca")) {
    console.log(clusterTokenText(newSecret(clusterSecretBytes)));
    return Promise.resolve(0);
  }
  const authorities = tokensOf(flags, env, true).map(tokenAuthorityOf);
  if (authorities.length === 0)
    throw usageError("this needs the cluster's token: set VLOT_CLUSTER_TOKEN, or give --token-file");
  if (flags.has("ca")) {
    for (const { issued } of authorities) console.log(issued.certificate.trimEnd());
    return Promise.resolve(0);
  }
  const user = flags.get("name") ?? `gateway-${newSecret(4).toString("hex")}`;
  if (!nameForm.test(user) || user === defaultUserName)
    throw usageError(
      "--name takes up to 64 letters, digits and the characters _ . @ -, but not default",
      "BAD_VALUE",
    );
  const target = nodeTarget(words[0] ?? "", flags, env);
  return withFailuresTold("token", () => addGateway(target, authorities[0]!, user));
}

async function addGateway(target: NodeTarget, { id, publicKey }: TokenKey, user: string): Promise<number> {
  const password = newSecret(gatewayPasswordBytes).toString("hex");
  const client = await RoutedClient.connect(target);
  const known = (await client.ask(user, ["CONFIG", "GET", "cluster-token"])).reply;
  const ids = optionsIn(known).get("cluster-token")?.split(",");
  if (ids !== undefined && !ids.includes(id))
    throw new ClusterError(`${formatAddress(target.address)} does not have the token with the id ${id} yet`);
  // The passwords of a user that is off are those of revoked tokens. A user that is on gets no `on`, which could undo a revocation meanwhile.
  const enabling = (await isEnabled(client, user)) ? [] : ["resetpass", "on"];
  const args = ["ACL", "SETUSER", user, ...enabling, `#${passwordHash(password)}`, "+raft.gateway"];
  const { reply } = await client.ask(user, args);
  client.close();
  if (reply.kind === "error") throw new RefusalError(args, reply.text);
  console.log(gatewayTokenText({ id, publicKey, password, user }));
  console.error(`This token logs in as the user ${user}. To revoke it: ACL DELUSER ${user}`);
  return 0;
}

async function isEnabled(client: RoutedClient, user: string): Promise<boolean> {
  const args = ["ACL", "GETUSER", user];
  const { reply } = await client.ask(user, args);
  if (reply.kind === "error") throw new RefusalError(args, reply.text);
  const flags = reply.kind === "array" ? reply.items[1] : undefined;
  return flags?.kind === "array" && flags.items.some((flag) => textOf(flag) === "on");
}

function newSecret(byteCount: number): Buffer {
  const bytes = Buffer.alloc(byteCount);
  fillRandom(bytes);
  return bytes;
}
