// MIGRATE: keys go to another server, be it a Redis or another cluster. They are copied there with RESTORE, and deleted here once that
// server has said that it has them. Redis blocks meanwhile; here other clients are served, so a key that is changed before it is
// deleted is sent again, in the place of its older copy.
//
//   copies of the keys ──► RESTORE there ──acknowledged──► deleted here if unchanged ──► the changed ones once more

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { LaterReply } from "../../engine/ports/client-port.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type Command, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { changedSince, copiesArgs, copiesIn, handoverArgs, type KeyCopy } from "./handover.ts";
import type { SentElsewhere } from "../../engine/ports/calls-port.ts";

const defaultTimeoutMs = 1000;
/** Keys that others change all the time are given up after so many copies, and stay. */
const copiesMax = 10;

interface MigrateOptions {
  readonly host: string;
  readonly port: string;
  readonly keys: readonly string[];
  readonly targetDb: string;
  /** For which the other server may be silent. */
  readonly timeoutMs: number;
  /** The keys stay here too. */
  readonly isCopy: boolean;
  readonly replaces: boolean;
  /** AUTH with its arguments; null for none. */
  readonly login: readonly string[] | null;
}

/** Where the names of keys begin after KEYS; 0 without it. Every option before it is known by its place. */
function placeOfKeys(args: readonly string[]): number {
  for (let at = 6; at < args.length; at++) {
    const word = args[at]?.toLowerCase();
    if (word === "keys") return at + 1;
    if (word === "auth") at += 1;
    else if (word === "auth2") at += 2;
  }
  return 0;
}

function parseMigrateOptions(args: readonly string[]): MigrateOptions | string {
  const [, host = "", port = "", key = "", targetDb = "", timeout = ""] = args;
  let isCopy = false;
  let replaces = false;
  let login: readonly string[] | null = null;
  const keysAt = placeOfKeys(args);
  const optionsEnd = keysAt === 0 ? args.length : keysAt - 1;
  for (let at = 6; at < optionsEnd; at++) {
    const word = args[at]?.toLowerCase();
    const count = word === "auth" ? 1 : word === "auth2" ? 2 : 0;
    if (word === "copy") isCopy = true;
    else if (word === "replace") replaces = true;
    else if (count === 0 || at + count >= args.length) return errors.syntax;
    else login = ["AUTH", ...args.slice(at + 1, at + 1 + count)];
    at += count;
  }
  if (keysAt > 0 && key !== "") return errors.migrateKeyNotEmpty;
  const timeoutMs = parseInteger(timeout);
  const database = parseInteger(targetDb);
  if (timeoutMs === null || database === null) return errors.notAnInteger;
  return {
    host,
    port,
    keys: keysAt > 0 ? args.slice(keysAt) : [key],
    targetDb: String(database),
    timeoutMs: timeoutMs > 0 ? Number(timeoutMs) : defaultTimeoutMs,
    isCopy,
    replaces,
    login,
  };
}

/** One MIGRATE under way. */
class Migration {
  readonly #options: MigrateOptions;
  readonly #cluster: ClusterPort;
  readonly #dbIndex: number;
  readonly #later: LaterReply;
  #copiesMade = 0;

  constructor({ cluster, client }: LocalContext, options: MigrateOptions) {
    this.#options = options;
    this.#cluster = cluster;
    this.#dbIndex = client.dbIndex;
    this.#later = client.answerLater();
  }

  begin(): void {
    this.#copy(this.#options.keys);
  }

  #copy(keys: readonly string[]): void {
    this.#copiesMade++;
    this.#cluster.calls.ask({ args: copiesArgs(keys), dbIndex: this.#dbIndex }, (answer) => {
      const copied = copiesIn(answer, keys);
      if (typeof copied === "string") return this.#fail(copied);
      if (copied.length > 0) return this.#send(copied);
      // What was there at first, and was sent, has been deleted or has expired since.
      this.#later.answer((reply) => (this.#copiesMade === 1 ? reply.simple("NOKEY") : reply.ok()));
    });
  }

  #send(copied: readonly KeyCopy[]): void {
    const { host, port, login, targetDb, replaces, timeoutMs } = this.#options;
    const opening = [...(login === null ? [] : [login]), ["SELECT", targetDb]];
    const mayReplace = replaces || this.#copiesMade > 1;
    const restoring = copied.map(({ key, leftMs, payload }) => [
      "RESTORE",
      key,
      String(leftMs),
      payload,
      ...(mayReplace ? ["REPLACE"] : []),
    ]);
    const address = { host, port: Number(parseInteger(port) ?? 0) };
    this.#cluster.calls.sendElsewhere({ address, commands: [...opening, ...restoring], timeoutMs }, (sent) =>
      this.#sent(copied, opening.length, sent),
    );
  }

  #sent(copied: readonly KeyCopy[], openingCount: number, { answers, problem }: SentElsewhere): void {
    const opening = answers.slice(0, openingCount).find(({ kind }) => kind === "error");
    const restored = answers.slice(openingCount);
    const refused = opening ?? restored.find(({ kind }) => kind === "error");
    const refusal = refused?.kind === "error" ? errorFor.migrationRefused(refused.text) : null;
    const arrived = opening === undefined ? copied.filter((_, at) => isTaken(restored[at]?.kind)) : [];
    const failure = refusal ?? (problem === null ? null : errorFor.migrationInterrupted(problem));
    if (arrived.length === 0 || this.#options.isCopy) return this.#end(failure);
    this.#cluster.calls.ask({ args: handoverArgs(arrived), dbIndex: this.#dbIndex }, (answer) => {
      const changed = changedSince(answer, arrived);
      if (typeof changed === "string") return this.#fail(changed);
      if (failure !== null || changed.length === 0) return this.#end(failure);
      if (this.#copiesMade === copiesMax) return this.#fail(errors.migrationOvertaken);
      this.#copy(changed.map(({ key }) => key));
    });
  }

  #end(failure: string | null): void {
    if (failure === null) this.#later.answer((reply) => reply.ok());
    else this.#fail(failure);
  }

  #fail(error: string): void {
    this.#later.answer((reply) => reply.error(error));
  }
}

function isTaken(kind: string | undefined): boolean {
  return kind !== undefined && kind !== "error";
}

const migrate = localCommand({
  name: "migrate",
  needsData: true,
  summary: "Moves keys to another server.",
  since: "2.6.0",
  history: [
    ["3.0.0", "Takes `COPY` and `REPLACE`."],
    ["3.0.6", "Takes `KEYS`."],
    ["4.0.7", "Takes `AUTH`."],
    ["6.0.0", "Takes `AUTH2`."],
  ],
  group: "generic",
  complexity: "O(N) with N bytes of the values, which go over the network, and are restored there.",
  flags: ["write"],
  categories: ["keyspace", "dangerous"],
  keys: [
    {
      flags: "RW access delete",
      beginSearch: { kind: "index", index: 3, isUsed: (args) => placeOfKeys(args) === 0 },
      findKeys: { kind: "range", lastKey: 0, step: 1, limit: 0 },
    },
    {
      flags: "RW access delete incomplete",
      beginSearch: { kind: "keyword", keyword: "KEYS", startFrom: -2, find: (args) => placeOfKeys(args) - 1 },
      findKeys: { kind: "range", lastKey: -1, step: 1, limit: 0 },
    },
  ],
  tips: ["nondeterministic_output"],
  syntax: `host port:int key-selector=<key | empty-string='""'> destination-db:int timeout:int
    [COPY]@3.0.0 [REPLACE]@3.0.0 authentication=[AUTH auth@4.0.7 | AUTH2 <username password>@6.0.0]
    [KEYS keys:key...]@3.0.6`,
  isSecret: (args, at) => at > 5 && (/^auth2?$/i.test(args[at - 1]!) || /^auth2$/i.test(args[at - 2]!)),
  run(context, args) {
    const { cluster, reply } = context;
    const options = parseMigrateOptions(args);
    if (typeof options === "string") return reply.error(options);
    if (options.keys.length === 0) return reply.simple("NOKEY");
    const stateError = cluster.stateError();
    if (stateError !== null) return reply.error(stateError);
    if (!cluster.sharesSettings) return reply.error(errors.migrationTooEarly);
    new Migration(context, options).begin();
  },
});

export const migrationCommands: readonly Command[] = [migrate];
