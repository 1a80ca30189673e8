// The command table of a gateway. Data commands are those of a node. A local command runs on the gateway if it concerns the connection or
// the gateway's clients, is refused if it concerns the cluster's nodes, and otherwise runs on a server as the client's user.

import { bytesOf } from "../base/byte-strings.ts";
import {
  type Command,
  type CommandFacts,
  isBetweenNodes,
  type LocalCommand,
  type RunnableCommand,
} from "../engine/command.ts";
import type { LocalContext } from "../engine/context.ts";
import { isErrorReply } from "../engine/slots/encoded-replies.ts";
import { errors } from "../resp/errors.ts";
import { gatewayErrors } from "../resp/gateway-errors.ts";
import type { Field } from "../server/metrics/info-section.ts";
import type { Server } from "../server/server.ts";
import type { ClientReporter } from "./client-reporter.ts";
import type { ClusterLinks } from "./cluster-links.ts";
import { runConfigGet, runConfigSet } from "./configuration.ts";
import { runInfo, runResetStat } from "./info.ts";
import type { Logins } from "./logins.ts";
import { callServer } from "./server-calls.ts";

/** What these commands need of the gateway. It is asked for when they run. */
export interface CommandHost {
  readonly links: ClusterLinks;
  readonly logins: Logins;
  readonly reporter: Pick<ClientReporter, "countedByNode">;
  readonly server: Server;
  /** The fields of INFO gateway. */
  readonly fields: readonly Field[];
}

type Handler = (host: CommandHost, context: LocalContext, args: readonly string[]) => void;

/** The commands whose replies have parts from both the gateway and the servers. */
const merged: ReadonlyMap<string, Handler> = new Map([
  ["info", runInfo],
  ["config|get", runConfigGet],
  ["config|resetstat", runResetStat],
  ["config|set", runConfigSet],
]);

/** Whether a gateway refuses the command, and a node does not run it for one. */
export function isRefusedOnGateway({ group, onGateway }: CommandFacts): boolean {
  return onGateway === "refused" || group === "cluster" || group === "raft" || group === "sentinel";
}

/** `commands` as a gateway runs them. */
export function gatewayCommandsOf(commands: readonly Command[], host: () => CommandHost): readonly Command[] {
  return commands.map((command) =>
    command.scope === "container"
      ? { ...command, subcommands: command.subcommands.map((each) => adapted(each, command, host)) }
      : adapted(command, command, host),
  );
}

function adapted(command: RunnableCommand, outer: Command, host: () => CommandHost): RunnableCommand {
  if (command.scope === "data" && (isBetweenNodes(command) || !isRefusedOnGateway(command))) return command;
  const fullName = outer === command ? command.name : `${outer.name}|${command.name}`;
  const replacedBy = (run: LocalCommand["run"]): LocalCommand => {
    const {
      forward: _forward,
      inPipeline: _order,
      readsReplicated: _reads,
      ...facts
    } = command as LocalCommand;
    return { ...facts, scope: "local", run };
  };
  if (command.scope === "data" || isRefusedOnGateway(command)) {
    const error = command.group === "cluster" ? errors.clusterDisabled : gatewayErrors.onlyOnNodes(fullName);
    return replacedBy(({ reply }) => reply.error(error));
  }
  if (command.loginOf !== undefined)
    return replacedBy((context, args) => logIn(host(), command, context, args));
  if (command.selectedUsersOf !== undefined)
    return replacedBy((context, args) => selectClients(host(), command, context, args));
  if (isAboutGateway(command) || outer.onGateway === "local") return command;
  const handler = merged.get(fullName);
  if (handler !== undefined) return replacedBy((context, args) => handler(host(), context, args));
  return replacedBy((context, args) => {
    const later = context.client.answerLater();
    const { client } = context;
    const call = { args, isAtMostOnce: command.flags.includes("write") };
    host().reporter.countedByNode(["calls", fullName, "1"]);
    callServer(host().links, context, call, (reply, isFromNode) =>
      later.answer(() => {
        const code = isFromNode ? /^-([^ \r]*)/.exec(reply)?.[1] : undefined;
        if (code !== undefined) host().reporter.countedByNode(["errors", code, "1"]);
        client.pass(bytesOf(reply));
      }),
    );
  });
}

function isAboutGateway({ group, name, needsConnection, onGateway }: LocalCommand): boolean {
  return (
    onGateway === "local" ||
    needsConnection !== undefined ||
    group === "connection" ||
    group === "transactions" ||
    name === "help"
  );
}

/** Runs the command once a server has confirmed that its users exist. The server gets the same command with an id that no client has. */
function selectClients(
  { links, server }: CommandHost,
  command: LocalCommand,
  context: LocalContext,
  args: readonly string[],
): void {
  const unknown = command.selectedUsersOf!(args).filter((name) => server.access.user(name) === undefined);
  const client = server.clientById(context.client.id);
  if (unknown.length === 0 || client === undefined) return command.run(context, args);
  const later = client.answerLater();
  const filters = unknown.flatMap((name) => ["USER", name]).concat("ID", String(Number.MAX_SAFE_INTEGER));
  callServer(links, context, { args: args.slice(0, 2).concat(filters) }, (reply) =>
    later.answer(() =>
      isErrorReply(reply) ? client.pass(bytesOf(reply)) : command.run(client.context, args),
    ),
  );
}

/** Runs the command once a server has checked its password. */
function logIn(
  { logins, server }: CommandHost,
  command: LocalCommand,
  context: LocalContext,
  args: readonly string[],
): void {
  const login = command.loginOf!(args);
  const client = server.clientById(context.client.id);
  if (login === null || client === undefined) return command.run(context, args);
  const later = client.answerLater();
  logins.verify(login, (error) =>
    later.answer((reply) => {
      if (error !== null) return reply.error(error);
      client.access.newestUsersBytes = Infinity;
      command.run(client.context, args);
      client.access.newestUsersBytes = -1;
    }),
  );
}
