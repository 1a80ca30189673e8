// `vlot cli`: sends any command, from the command line, from standard input or from a prompt, and prints the replies as redis-cli does.

import { createInterface } from "node:readline";
import { byteStringOf, bytesOf, textOf, utf8Of } from "../../base/byte-strings.ts";
import { escapeControls } from "../../base/control-characters.ts";
import type { Environment } from "../../base/environment.ts";
import { splitArguments } from "../../base/split-arguments.ts";
import { withoutMark } from "../../config/configuration-file.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { NoReply } from "../../calls/resp-client.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { connectionUsage, nodeTarget } from "../connection-flags.ts";
import { tokenAdvice } from "../encryption.ts";
import { numberFlag, printUsage } from "../flags.ts";
import { redisAddress } from "../import/redis-address.ts";
import { cliArguments } from "./cli-arguments.ts";
import { inputLines } from "./input-lines.ts";
import { hasError, replyText } from "./reply-text.ts";
import { Session } from "./session.ts";
import { writeOutput } from "./standard-output.ts";

const errorReplyStatus = 1;
const noReplyStatus = 5;

const usage = `Usage: vlot cli NODE [flags] [COMMAND [ARGUMENT...]]

Sends a command, follows redirections, and prints the reply as redis-cli does. Flags go before COMMAND.
Without COMMAND, it reads one command a line from standard input, and sends them on one connection.
Exits with status ${errorReplyStatus} after an error reply, and with ${noReplyStatus} if there was no reply. A command is never repeated after a lost connection.

  -h, -p, -a   host and port in place of NODE, and the password, as for redis-cli
  -n, --db     database number (default 0)
  --raw        print values without quotes and types; the default unless the output is a terminal
  --no-raw     print them as on a terminal
  -x, --stdin  read the last argument from standard input

${connectionUsage}`;

type Args = readonly string[];

/** Returns the exit status. Throws ConfigError. */
export async function cli(args: Args, env: Environment): Promise<number> {
  const { node, flags, command } = cliArguments(args);
  if (flags.has("help")) return printUsage(usage);
  const inUrl = node.includes("://") ? redisAddress(node).database : null;
  const database = numberFlag("db", flags.get("db") ?? String(inUrl ?? 0), 0, databaseCount - 1);
  const target = nodeTarget(inUrl === null ? node : node.replace(/(:\/\/[^/?]*).*/s, "$1"), flags, env);
  const runner = new CommandRunner(flags.has("raw") || (!flags.has("no-raw") && !process.stdout.isTTY));
  const session = new Session(target, database, {
    pushed: (value) => runner.print([], value),
    // Later commands that concern one node, such as SHUTDOWN, go there too.
    redirected: (address) => {
      if (command.length === 0) console.error(`-> Redirected to ${formatAddress(address)}`);
    },
  });
  if (command.length === 0)
    return process.stdin.isTTY ? runPrompt(runner, session) : runLines(runner, session);
  const last = flags.has("stdin") ? [byteStringOf(await Bun.stdin.bytes())] : [];
  return runner.run(session, [...command, ...last]);
}

/** Continues after an error reply. Stops without a reply and after a failed SELECT, because the later commands may depend on that one. */
async function runLines(runner: CommandRunner, session: Session): Promise<number> {
  let status = 0;
  let isEmpty = true;
  for await (const line of inputLines()) {
    const args = splitArguments(line);
    if (isQuit(args)) break;
    const result = await runner.runLine(session, args);
    // The transaction would be executed without this line.
    if (result === noReplyStatus || (args === null && session.isInTransaction)) return result;
    if (result !== 0 && /^\W*select\b/i.test(line)) {
      console.error("vlot cli: SELECT has failed, so the later commands were not sent");
      return result;
    }
    status ||= result;
    isEmpty &&= args?.length === 0;
  }
  // In `vlot cli flushall`, the command is taken for NODE. That must not look like a success.
  const answer = isEmpty ? await session.run(["PING"]) : null;
  if (answer === null || answer.kind === "reply") return status;
  console.error(`vlot cli: ${formatAddress(session.address)}: ${textOf(answer.reason)}`);
  return noReplyStatus;
}

/** Ctrl-C ends a command that waits; at the prompt it ends the program. */
async function runPrompt(runner: CommandRunner, session: Session): Promise<number> {
  const terminal = createInterface({ input: process.stdin, output: process.stdout, prompt: session.prompt });
  let isWaiting = false;
  let isClosed = false;
  const interrupt = (): void => (isWaiting ? session.disconnect() : terminal.close());
  process.on("SIGINT", interrupt);
  terminal.on("SIGINT", interrupt).on("close", () => (isClosed = true));
  terminal.prompt();
  for await (const line of terminal) {
    const args = splitArguments(withoutMark(utf8Of(line)));
    if (isQuit(args)) break;
    const wasInTransaction = session.isInTransaction;
    isWaiting = true;
    const status = await runner.runLine(session, args);
    isWaiting = false;
    if (status === noReplyStatus && wasInTransaction)
      console.error("vlot cli: MULTI and WATCH have ended with the connection");
    terminal.setPrompt(session.prompt);
    if (!isClosed) terminal.prompt();
  }
  terminal.close();
  return 0;
}

function isQuit(args: Args | null): boolean {
  return args?.length === 1 && /^(quit|exit)$/i.test(args[0]!);
}

/** Runs commands and prints their replies. Each method returns an exit status. */
class CommandRunner {
  readonly #isRaw: boolean;

  constructor(isRaw: boolean) {
    this.#isRaw = isRaw;
  }

  /** `args` is null for a line with unbalanced quotes. */
  async runLine(session: Session, args: Args | null): Promise<number> {
    if (args !== null) return args.length === 0 ? 0 : this.run(session, args);
    writeOutput(bytesOf("Invalid argument(s)\n"));
    return errorReplyStatus;
  }

  async run(session: Session, args: Args): Promise<number> {
    let answer = await session.run(args);
    for (let count = 1; answer.kind === "reply"; count++, answer = await session.next()) {
      const { value } = answer;
      this.print(args, value);
      if (hasError(value)) return errorReplyStatus;
      const isQueued = value.kind === "simple" && value.text === "QUEUED";
      if (isQueued || count >= replyCountOf(args)) return 0;
    }
    if (answer.kind === "lost" && answer.cause === "disconnect" && /^shutdown$/i.test(args[0]!)) return 0;
    console.error(`vlot cli: ${formatAddress(session.address)}: ${problemOf(args, answer)}`);
    return noReplyStatus;
  }

  print(args: Args, reply: ReplyValue): void {
    const text = replyText(args, reply, this.#isRaw);
    // Errors and reports can quote what other clients have sent.
    const isEscaped = !this.#isRaw && process.stdout.isTTY;
    writeOutput(
      isEscaped ? Buffer.from(textOf(text).replace(/[^\t\r\n]+|\r(?!\n)/g, escapeControls)) : bytesOf(text),
    );
  }
}

function replyCountOf([name = "", ...rest]: Args): number {
  if (/^(monitor|[ps]?subscribe)$/i.test(name)) return Infinity;
  return /^[ps]?unsubscribe$/i.test(name) ? rest.length : 1;
}

function problemOf(args: Args, { kind, reason }: NoReply): string {
  if (kind === "unreachable") return `${textOf(reason)}; the command was not sent${tokenAdvice(reason)}`;
  return replyCountOf(args) === Infinity ? reason : `${reason}; the command may have been executed`;
}
