// Commands about the connection itself: handshake, authentication, liveliness, database. What a connection *is* lives
// in the server; this file knows only the port.

import { redisVersion } from "../base/version.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../resp/errors.ts";
import { defaultUserName } from "../engine/permissions/user.ts";
import { type Command, localCommand } from "../engine/command.ts";
import type { LocalContext } from "../engine/context.ts";
import { databasesAt, readDatabaseIndex } from "./database-index.ts";
import { writeModules } from "./server/built-in-modules.ts";
import { writePairs } from "./pairs.ts";

/** Redis' rule for names of clients and libraries: printable ASCII without the space. */
export function isPrintableName(name: string): boolean {
  for (let at = 0; at < name.length; at++) {
    const code = name.charCodeAt(at);
    if (code < 0x21 || code > 0x7e) return false;
  }
  return true;
}

const sessionFacts = {
  group: "connection",
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  needsConnection: "for-state",
} as const;

const hello = localCommand({
  ...sessionFacts,
  name: "hello",
  summary: "Chooses RESP2 or RESP3, optionally logs in, and describes the server.",
  since: "6.0.0",
  history: [["6.2.0", "Without a version tells about the connection and keeps its protocol."]],
  syntax: "arguments=[protover:int [AUTH <username password>] [SETNAME clientname]]",
  readsReplicated: (_context, args) => args.some((arg) => arg.toLowerCase() === "auth"),
  isSecret: (args, at) => args.slice(Math.max(2, at - 2), at).some((arg) => arg.toLowerCase() === "auth"),
  loginOf(args) {
    const request = readHello(args, 2);
    return typeof request === "string" ? null : request.login;
  },
  run: runHello,
});

interface HelloRequest {
  readonly protocol: 2 | 3;
  readonly login: { readonly user: string; readonly password: string } | null;
  readonly name: string | undefined;
}

/** What the arguments of HELLO ask for, or the error reply. */
function readHello(args: readonly string[], current: 2 | 3): HelloRequest | string {
  let protocol = current;
  if (args.length > 1) {
    const version = parseSafeInteger(args[1] as string);
    if (version === null) return errors.helloVersionNotAnInteger;
    if (version !== 2 && version !== 3) return errors.noProto;
    protocol = version;
  }
  let user: string | undefined;
  let password = "";
  let name: string | undefined;
  for (let at = 2; at < args.length;) {
    const option = (args[at] as string).toLowerCase();
    const following = args.length - 1 - at;
    if (option === "auth" && following >= 2) {
      user = args[at + 1] as string;
      password = args[at + 2] as string;
      at += 3;
    } else if (option === "setname" && following >= 1) {
      name = args[at + 1] as string;
      if (!isPrintableName(name)) return errors.clientNameInvalid;
      at += 2;
    } else {
      return errorFor.helloSyntax(args[at] as string);
    }
  }
  return { protocol, login: user === undefined ? null : { user, password }, name };
}

/** Clients give up after WRONGPASS, so a node that may just lack the user asks them to try again. */
function loginError({ cluster }: Pick<LocalContext, "cluster">): string {
  return cluster.isBehind ? errors.loading : errors.wrongPass;
}

function runHello(context: LocalContext, args: readonly string[]): void {
  const { reply, client } = context;
  const request = readHello(args, client.protocol);
  if (typeof request === "string") return reply.error(request);
  const { login, name, protocol } = request;
  const command = args[0] as string;
  if (login !== null && !client.access.logIn({ ...login, command })) {
    return reply.error(loginError(context));
  }
  if (!client.access.isLoggedIn) return reply.error(errors.helloNoAuth);
  if (name !== undefined) client.name = name;
  client.protocol = protocol;
  writeHello(context);
}

function writeHello(context: LocalContext): void {
  const { reply, client } = context;
  const isStandalone = client.followerMode === "standalone";
  reply.map(7);
  writePairs(reply, {
    server: "redis",
    version: redisVersion,
    proto: client.protocol,
    id: client.id,
    mode: context.config.get("cluster-enabled") && !isStandalone ? "cluster" : "standalone",
    role: context.cluster.leading || (isStandalone && !context.cluster.isWitness) ? "master" : "replica",
  });
  reply.bulk("modules");
  writeModules(reply);
}

const auth = localCommand({
  ...sessionFacts,
  name: "auth",
  summary: "Logs in as a user, by default as the user named default.",
  since: "1.0.0",
  history: [["6.0.0", "Takes a user's name before the password."]],
  complexity: "O(L+P) to hash a password of L bytes and compare it with the user's P hashes",
  syntax: "[username]@6.0.0 password",
  // The links between nodes must not depend on a leader.
  readsReplicated: ({ server }, args) =>
    !server.access.isClusterLogin(args.length === 2 ? defaultUserName : args[1]!, args.at(-1)!),
  isSecret: (_args, at) => at > 0,
  loginOf: (args) => ({ user: args.length === 2 ? defaultUserName : args[1]!, password: args.at(-1)! }),
  run(context, args) {
    const { reply, client } = context;
    const { access } = context.server;
    if (args.length > 3) return reply.error(errors.syntax);
    if (args.length === 2 && access.user(defaultUserName)?.needsNoPassword === true) {
      // Some clients ignore that error and go on, which must remain possible on a node that serves.
      const { isBehind, isLoading } = context.cluster;
      return reply.error(isBehind && isLoading ? errors.loading : errors.authWithoutPassword);
    }
    const user = args.length === 2 ? defaultUserName : (args[1] as string);
    const password = args[args.length - 1] as string;
    const isLoggedIn = client.access.logIn({ user, password, command: args[0] as string });
    if (isLoggedIn) reply.ok();
    else reply.error(loginError(context));
  },
});

const ping = localCommand({
  name: "ping",
  summary: "Replies with PONG, or with its argument.",
  since: "1.0.0",
  group: "connection",
  flags: ["fast"],
  syntax: "[message]",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  isAllowedForSubscribers: true,
  runInScript: ({ reply }, [, message]) =>
    message === undefined ? reply.simple("PONG") : reply.bulk(message),
  inPipeline: "in-turn",
  run({ reply, client }, args) {
    if (args.length > 2) return reply.error(errorFor.wrongArity("ping"));
    if (client.inbox.subscriber.isActive && client.protocol === 2) {
      // In the form of a message, as all that such a client gets.
      reply.array(2);
      reply.bulk("pong");
      return reply.bulk(args[1] ?? "");
    }
    if (args.length === 2) reply.bulk(args[1] as string);
    else reply.simple("PONG");
  },
});

const echo = localCommand({
  name: "echo",
  summary: "Replies with its argument.",
  since: "1.0.0",
  group: "connection",
  flags: ["loading", "stale", "fast"],
  syntax: "message",
  runInScript: ({ reply }, [, message = ""]) => reply.bulk(message),
  inPipeline: "in-turn",
  run({ reply }, args) {
    reply.bulk(args[1] as string);
  },
});

const quit = localCommand({
  ...sessionFacts,
  name: "quit",
  summary: "Replies OK and disconnects.",
  arity: -1,
  since: "1.0.0",
  deprecated: { since: "7.2.0", replacedBy: "closing the connection" },
  isAllowedForSubscribers: true,
  changesSubscriptions: "ends-all",
  controlsTransaction: true,
  run({ reply, client }) {
    reply.ok();
    client.closeAfterReplies();
  },
});

const reset = localCommand({
  ...sessionFacts,
  name: "reset",
  summary: "Puts the connection back into the state of a new one.",
  since: "6.2.0",
  isAllowedForSubscribers: true,
  changesSubscriptions: "ends-all",
  controlsTransaction: true,
  run({ client }) {
    client.reset();
    // The client may have another reply by now than the one that this command began with.
    client.reply.simple("RESET");
  },
});

const select = localCommand({
  name: "select",
  summary: "Chooses the database for this connection's next commands.",
  since: "1.0.0",
  group: "connection",
  flags: ["loading", "stale", "fast"],
  needsConnection: "for-state",
  syntax: "index:int",
  databases: (args) => databasesAt(args, 1),
  selectedDatabase([, text = ""]) {
    const index = readDatabaseIndex(text);
    return typeof index === "string" ? null : index;
  },
  runInScript(context, [, index = ""]) {
    const { keyspace, reply } = context;
    const dbIndex = parseSafeInteger(index);
    if (dbIndex === null) return reply.error(errors.notAnInteger);
    if (keyspace.databases[dbIndex] === undefined) return reply.error(errors.databaseOutOfRange);
    context.dbIndex = dbIndex;
    reply.ok();
  },
  inPipeline: "at-once",
  run({ reply, client }, args) {
    const index = readDatabaseIndex(args[1] as string);
    if (typeof index === "string") return reply.error(index);
    client.dbIndex = index;
    reply.ok();
  },
});

export const connectionCommands: readonly Command[] = [auth, echo, hello, ping, quit, reset, select];
