// The command line of `vlot cli`. Flags stand before or after NODE; from COMMAND on, every word is an argument.

import { utf8Of } from "../../base/byte-strings.ts";
import { usageError } from "../../config/config-error.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { connectionFlags } from "../connection-flags.ts";
import { addressArgument, isSwitch, numberFlag, subcommandFlags } from "../flags.ts";

export interface CliArguments {
  /** "" if none is given. */
  readonly node: string;
  readonly flags: ReadonlyMap<string, string>;
  /** Byte strings. */
  readonly command: readonly string[];
}

/** Those of redis-cli. */
const shortFlags: ReadonlyMap<string, string> = new Map([
  ["-n", "--db"],
  ["-x", "--stdin"],
  ["-h", "--host"],
  ["-p", "--port"],
  ["-a", "--password"],
]);

/** Throws ConfigError. */
export function cliArguments(args: readonly string[]): CliArguments {
  const flagWords: string[] = [];
  let node: string | null = null;
  let hasAddressFlag = false;
  let at = 0;
  for (; at < args.length; at++) {
    const isHelp = args[at] === "-h" && args.slice(at + 1).every((word) => word.startsWith("--"));
    const word = isHelp ? "--help" : (shortFlags.get(args[at]!) ?? args[at]!);
    hasAddressFlag ||= /^--(host|port)(=|$)/.test(word);
    if (word.startsWith("--")) {
      const takesNext = !word.includes("=") && !isSwitch(word.slice(2)) && at + 1 < args.length;
      flagWords.push(takesNext ? `${word}=${args[++at]}` : word);
    } else if (word.startsWith("-"))
      throw usageError(`vlot cli has no flag ${word}: see vlot help cli`, "UNKNOWN_FLAG");
    else if (node === null && !hasAddressFlag) node = word;
    else break;
  }
  const known = ["host", "port", "db", "raw", "no-raw", "stdin", ...connectionFlags, "help"];
  const { flags } = subcommandFlags("cli", flagWords, known, 0);
  const command = args.slice(at);
  if (node !== null && /^[A-Z][A-Z._]*$/.test(node))
    throw usageError(
      `NODE comes before the command, as in: vlot cli 127.0.0.1:6379 ${node}${command.length > 0 ? " ..." : ""}`,
    );
  if (hasAddressFlag && node !== null) throw usageError("give either NODE, or -h and -p", "CONFLICT");
  if (hasAddressFlag) node = formatAddress(addressByFlags(flags));
  if (flags.has("raw") && flags.has("no-raw")) throw usageError("give either --raw or --no-raw", "CONFLICT");
  if (flags.has("stdin") && command.length === 0) throw usageError("-x needs a command");
  // The runtime has put this character in the place of bytes that are not UTF-8.
  if (command.some((word) => word.includes("\ufffd")))
    throw usageError('an argument is not UTF-8: give it with -x, or on standard input as "\\xff"');
  return { node: node ?? "", flags, command: command.map(utf8Of) };
}

function addressByFlags(flags: ReadonlyMap<string, string>): Address {
  if (flags.get("host") === "") throw usageError("-h needs a host", "BAD_VALUE");
  const { host, port } = addressArgument(flags.get("host") ?? "");
  return { host, port: numberFlag("port", flags.get("port") ?? String(port), 1, 65_535) };
}
