// CONFIG SET requirepass on a member of a cluster. As in Redis, it replaces the passwords of the user `default`, and that user is the same on
// all nodes and shards. Nodes without a cluster-password connect to each other as that user, so the change is refused if it would lock them out.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { passwordHash } from "../../engine/permissions/password.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor } from "../../resp/errors.ts";
import { localCommand } from "../../engine/command.ts";
import { raftFacts } from "../raft/facts.ts";
import { nodeRefusal } from "../raft/known-nodes.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { addressParts } from "../../shard-state/remote-shard.ts";

/** What a node logs in with on the other nodes. */
interface ClusterLogin {
  readonly user: string;
  readonly password: string;
}

/** Without it, a node would keep the requirepass that it was started with, which `nopass` does not remove. */
export const nodePasswordCommand = localCommand({
  ...raftFacts,
  name: "raft.requirepass",
  since: "0.17.0",
  summary: "Internal: gives this node the requirepass that CONFIG SET has given to its cluster.",
  complexity: "O(1)",
  internal: true,
  isAllowedForNodes: true,
  flags: [...raftFacts.flags, "no_multi"],
  syntax: "password",
  isSecret: () => true,
  run({ client, config, reply }, [, password = ""]) {
    const insecure = nodeRefusal(client, config);
    if (insecure !== null) return reply.error(insecure);
    config.set(["requirepass", password]);
    reply.ok();
  },
});

/** `done` gets the error reply, or null once all shards have the password. "" removes it. `login` is this node's after the CONFIG SET; null with a token. */
export function setDefaultPassword(
  cluster: ClusterPort,
  { password, login }: { readonly password: string; readonly login: ClusterLogin | null },
  done: (error: string | null) => void,
): void {
  const rules = password === "" ? ["nopass"] : ["resetpass", `#${passwordHash(password)}`];
  const write = (): void =>
    cluster.calls.write(["ACL", "SETUSER", defaultUserName, ...rules], (error) => {
      const pushed = (isEverywhere: boolean): void =>
        tellNodes(cluster, password, () => done(isEverywhere ? null : crossShardErrors.usersNotEverywhere));
      if (error !== null) done(error);
      else if (!cluster.pushUsers([defaultUserName], pushed)) pushed(true);
    });
  const others = otherNodes(cluster);
  if (password === "" || others.length === 0 || login === null) return write();
  if (login.password === "") return done(errorFor.passwordCutsLinks("this node has no cluster-password"));
  findOtherLogin(cluster, others, login, (address) => {
    if (address === null) return write();
    const reason = `${formatAddress(address)} does not have this node's cluster-user and cluster-password`;
    done(errorFor.passwordCutsLinks(reason));
  });
}

/** A node that does not answer gets its requirepass from its options at its next start. */
function tellNodes(cluster: ClusterPort, password: string, done: () => void): void {
  const nodes = otherNodes(cluster);
  let openCount = nodes.length;
  if (openCount === 0) done();
  for (const address of nodes)
    cluster.calls.askOther(address, [nodePasswordCommand.name, password], () => {
      if (--openCount === 0) done();
    });
}

function otherNodes(cluster: ClusterPort): readonly Address[] {
  const own = cluster.slots().filter(({ myself }) => !myself);
  const remote = [...(cluster.keyspace?.shard?.remoteShards.values() ?? [])].flatMap(({ nodes }) => nodes);
  return [
    ...own.map(({ host, peerPort }) => ({ host, port: peerPort })),
    ...remote.map(({ address }) => addressParts(address)),
  ];
}

/** Finds a node that reports another login. A node that is down does not count, because a leaked password must be replaceable at any time. */
function findOtherLogin(
  cluster: ClusterPort,
  nodes: readonly Address[],
  login: ClusterLogin,
  done: (address: Address | null) => void,
): void {
  let openCount = nodes.length;
  let found: Address | null = null;
  for (const address of nodes)
    cluster.calls.askOther(address, ["CONFIG", "GET", "cluster-user", "cluster-password"], (answer) => {
      if (differs(answer, login)) found ??= address;
      if (--openCount === 0) done(found);
    });
}

/** A node that takes the login as that of a node, and not of a user, answers NOPERM. */
function differs(answer: ReplyValue | null, { user, password }: ClusterLogin): boolean {
  if (answer?.kind === "error") return /^(NOAUTH|WRONGPASS) /.test(answer.text);
  if (answer?.kind !== "array") return false;
  const texts = answer.items.map((item) => (item.kind === "bulk" ? item.text : ""));
  const valueOf = (name: string): string | undefined =>
    texts[texts.findIndex((text, at) => at % 2 === 0 && text.endsWith(name)) + 1];
  return valueOf("cluster-user") !== user || valueOf("cluster-password") !== password;
}
