// Who a connection is: CLIENT ID, INFO, SETNAME, GETNAME, SETINFO, CAPA.

import { redis8Level } from "../../base/version.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { LocalCommand } from "../../engine/command.ts";
import { isPrintableName } from "../connection.ts";

const id: LocalCommand = {
  name: "id",
  summary: "Returns the number by which this node identifies the connection.",
  since: "5.0.0",
  group: "connection",
  complexity: "O(1)",
  arity: 2,
  flags: ["noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [],
  scope: "local",
  run({ reply, client }) {
    reply.integer(client.id);
  },
};

const info: LocalCommand = {
  name: "info",
  summary: "Returns this connection's line of CLIENT LIST.",
  since: "6.2.0",
  group: "connection",
  complexity: "O(1)",
  arity: 2,
  flags: ["noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  scope: "local",
  run({ reply, client }) {
    reply.verbatim("txt", `${client.describe()}\n`);
  },
};

const getName: LocalCommand = {
  name: "getname",
  summary: "Returns the name that this connection was given, or nil.",
  since: "2.6.9",
  group: "connection",
  complexity: "O(1)",
  arity: 2,
  flags: ["noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [],
  scope: "local",
  run({ reply, client }) {
    if (client.name === "") reply.nil();
    else reply.bulk(client.name);
  },
};

const setName: LocalCommand = {
  name: "setname",
  summary: "Gives this connection a name, which CLIENT LIST shows.",
  since: "2.6.9",
  group: "connection",
  complexity: "O(1)",
  arity: 3,
  flags: ["noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [{ name: "connection-name", type: "string" }],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  scope: "local",
  run({ reply, client }, args) {
    const name = args[2] as string;
    if (!isPrintableName(name)) return reply.error(errors.clientNameInvalid);
    client.name = name;
    reply.ok();
  },
};

const setInfo: LocalCommand = {
  name: "setinfo",
  summary: "Records the name or the version of the client's library.",
  since: "7.2.0",
  group: "connection",
  complexity: "O(1)",
  arity: 4,
  flags: ["noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [
    {
      name: "attr",
      type: "oneof",
      arguments: [
        { name: "libname", type: "string", token: "LIB-NAME" },
        { name: "libver", type: "string", token: "LIB-VER" },
      ],
    },
  ],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  scope: "local",
  run({ reply, client }, args) {
    const attribute = args[2] as string;
    const value = args[3] as string;
    const word = attribute.toLowerCase();
    if (word !== "lib-name" && word !== "lib-ver") {
      return reply.error(errorFor.unrecognizedOption(attribute));
    }
    if (!isPrintableName(value)) {
      return reply.error(errorFor.clientAttributeInvalid(word));
    }
    if (word === "lib-name") client.libraryName = value;
    else client.libraryVersion = value;
    reply.ok();
  },
};

/** Capabilities that are not known are ignored, as in Valkey. vlot sends no REDIRECT, so only the filter CAPA looks at this one. */
const capa: LocalCommand = {
  name: "capa",
  summary: "Tells the server what the client can handle.",
  since: "8.0.0",
  level: redis8Level,
  group: "connection",
  complexity: "O(N) with N capabilities",
  arity: -3,
  flags: ["noscript", "loading", "stale", "allow_busy"],
  keySpecs: [],
  arguments: [{ name: "capability", type: "string", multiple: true }],
  scope: "local",
  run({ reply, client }, args) {
    if (args.slice(2).some((word) => word.toLowerCase() === "redirect")) client.hasRedirectCapability = true;
    reply.ok();
  },
};

export const clientIdentityCommands: readonly LocalCommand[] = [capa, getName, id, info, setInfo, setName];
