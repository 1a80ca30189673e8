// The filters of CLIENT LIST and CLIENT KILL: those of Redis, and those that Valkey adds, of which most have a negation with `NOT-`.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { ClientPort, ClientType } from "../../engine/ports/client-port.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { valkeyErrorFor } from "../../resp/valkey-errors.ts";
import type { LocalContext } from "../../engine/context.ts";

export type ClientFilter = (client: ClientPort) => boolean;

/** A filter's value as the client wrote it, with the filter's name in upper case. */
interface Given {
  readonly name: string;
  readonly value: string;
  readonly context: LocalContext;
}

/** Returns the text of an error for a value that is not valid. */
type FilterReader = (given: Given) => ClientFilter | string;

const typeWords: ReadonlyMap<string, ClientType> = new Map([
  ["normal", "normal"],
  ["master", "master"],
  ["primary", "master"],
  ["slave", "replica"],
  ["replica", "replica"],
  ["pubsub", "pubsub"],
]);

/** All that Valkey knows, including some that never apply to a client of vlot. */
const flagLetters = /^[ABEIMNOPRSTUbcdeirtux]*$/;

const negatableReaders: ReadonlyMap<string, FilterReader> = new Map<string, FilterReader>([
  ["TYPE", readType],
  ["USER", readUser],
  [
    "ADDR",
    ({ value }) =>
      (client) =>
        client.address === value,
  ],
  [
    "LADDR",
    ({ value }) =>
      (client) =>
        client.localAddress === value,
  ],
  [
    "IP",
    ({ value }) =>
      (client) =>
        client.address.replace(/^\[|\]?:\d+$/g, "") === value,
  ],
  // An empty name is one that was never set, and matches nothing.
  [
    "NAME",
    ({ value }) =>
      (client) =>
        value !== "" && client.name === value,
  ],
  [
    "LIB-NAME",
    ({ value }) =>
      (client) =>
        value !== "" && client.libraryName === value,
  ],
  [
    "LIB-VER",
    ({ value }) =>
      (client) =>
        value !== "" && client.libraryVersion === value,
  ],
  ["DB", readDatabase],
  ["FLAGS", readFlags],
  ["CAPA", readCapabilities],
]);

const otherReaders: ReadonlyMap<string, FilterReader> = new Map([
  ["SKIPME", readSkipMe],
  ["MAXAGE", (given: Given) => readSeconds(given, "age")],
  ["IDLE", (given: Given) => readSeconds(given, "idle")],
]);

/** Whether `word` begins a filter. */
export function isFilterName(word: string): boolean {
  const name = word.toUpperCase();
  const plainName = name.replace(/^NOT-/, "");
  return plainName === "ID" || negatableReaders.has(plainName) || otherReaders.has(name);
}

/**
 * The clients that pass all filters from `args[2]` on; or the text of the error to answer. Of a filter that is repeated the last counts.
 * `skipsCaller` is the default of SKIPME.
 */
export function filteredClients(
  context: LocalContext,
  args: readonly string[],
  skipsCaller: boolean,
): ClientPort[] | string {
  const filters = new Map<string, ClientFilter>();
  if (skipsCaller) filters.set("SKIPME", (client) => client !== context.client);
  for (const written of writtenFilters(args)) {
    if (written === null) return errors.syntax;
    const { name, plainName, values } = written;
    const read = negatableReaders.get(plainName) ?? otherReaders.get(name);
    const filter = read === undefined ? readIds(values) : read({ name, value: values[0]!, context });
    if (typeof filter === "string") return filter;
    filters.set(name, name === plainName ? filter : (client) => !filter(client));
  }
  const all = [...filters.values()];
  return [...context.server.clients].filter((client) => all.every((filter) => filter(client)));
}

/** As `LocalCommand.selectedUsersOf`. */
export function filteredUsers(args: readonly string[]): string[] {
  return [...writtenFilters(args)].flatMap((written) =>
    written?.plainName === "USER" ? written.values : [],
  );
}

/** The filters from `args[2]` on. A syntax error ends them with null. */
function* writtenFilters(
  args: readonly string[],
): Generator<{ name: string; plainName: string; values: readonly string[] } | null, void, undefined> {
  for (let at = 2; at < args.length;) {
    const name = args[at++]!.toUpperCase();
    if (at === args.length || !isFilterName(name)) return yield null;
    const plainName = name.replace(/^NOT-/, "");
    const values = [args[at++]!];
    if (plainName === "ID") while (parseInteger(args[at] ?? "") !== null) values.push(args[at++]!);
    yield { name, plainName, values };
  }
}

function readIds(values: readonly string[]): ClientFilter | string {
  const ids = new Set<number>();
  for (const value of values) {
    const id = parseInteger(value);
    if (id === null || id < 1) return errors.clientIdNotPositive;
    ids.add(Number(id));
  }
  return (client) => ids.has(client.id);
}

function readType({ value }: Given): ClientFilter | string {
  const type = typeWords.get(value.toLowerCase());
  return type === undefined ? errorFor.unknownClientType(value) : (client) => client.type === type;
}

function readUser({ value, context }: Given): ClientFilter | string {
  // A gateway has had the name checked by a server.
  return context.config.get("role") !== "gateway" && context.server.access.user(value) === undefined
    ? errorFor.noSuchUser(value)
    : (client) => client.user === value;
}

function readDatabase({ name, value }: Given): ClientFilter | string {
  const index = parseInteger(value);
  if (index === null) return valkeyErrorFor.filterNotAnInteger(name);
  if (index < 0 || index >= databaseCount)
    return valkeyErrorFor.filterDatabaseOutOfRange(name, databaseCount - 1);
  return (client) => client.dbIndex === index;
}

function readFlags({ name, value }: Given): ClientFilter | string {
  if (!flagLetters.test(value))
    return valkeyErrorFor.filterLettersUnknown("flags", name === "FLAGS" ? "provided" : name, value);
  const wanted = [...new Set(value)];
  return (client) => {
    const flags = shownField(client, "flags");
    return wanted.every((letter) => flags.includes(letter));
  };
}

function readCapabilities({ name, value }: Given): ClientFilter | string {
  if (!/^r*$/.test(value))
    return valkeyErrorFor.filterLettersUnknown("capa", name === "CAPA" ? "provided" : name, value);
  return (client) => value === "" || client.hasRedirectCapability;
}

function readSkipMe({ value, context }: Given): ClientFilter | string {
  const word = value.toLowerCase();
  if (word !== "yes" && word !== "no") return errors.syntax;
  return (client) => word === "no" || client !== context.client;
}

function readSeconds({ name, value }: Given, field: "age" | "idle"): ClientFilter | string {
  const seconds = parseInteger(value);
  if (seconds === null) return valkeyErrorFor.filterNotAnInteger(name.toLowerCase());
  if (seconds <= 0) return valkeyErrorFor.filterNotPositive(name.toLowerCase());
  return (client) => Number(shownField(client, field)) >= seconds;
}

/** As CLIENT LIST shows it. */
function shownField(client: ClientPort, field: "age" | "idle" | "flags"): string {
  const shown = client
    .describe()
    .split(" ")
    .find((part) => part.startsWith(`${field}=`));
  return shown?.slice(field.length + 1) ?? "";
}
