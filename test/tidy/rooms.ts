// Which room may import what: the table of the design as data. A room is a folder under src; the program itself
// and what puts the server together stand outside. Whoever needs something that is not in it has found a wrong border, or a line to change here with a reason.

import { posix } from "node:path";
import type { SourceFile } from "./source-text.ts";

interface Room {
  /** Rooms, folders within them, or single files as `raft/types.ts`. */
  readonly rooms: readonly string[];
  /** Files of those rooms that stay out of reach all the same. */
  readonly except?: readonly string[];
  /** Modules that are not ours, and files that are no TypeScript. `node:*` stands for all of Node's. */
  readonly modules: readonly string[];
}

/** The interface of the module, without its implementations. */
const platform = ["platform/platform.ts"];
/** The machine's own time and chance, for modules whose work is not replicated. */
const system = [...platform, "platform/system-clock.ts", "platform/system-random.ts"];

const belowEngine = ["base", "config", "resp", "shard-state", "keyspace", "values", "rdb", "script"];

const all = [
  "base",
  ...system,
  "config",
  "raft",
  "storage",
  "peer",
  "tls",
  "resp",
  "shard-state",
  "keyspace",
  "values",
  "rdb",
  "script",
  "search",
  "engine",
  "shard-entries",
  "commands",
  "forwarding",
  "calls",
  "state-machine",
  "coordination",
  "node",
  "server",
  "gateway",
  "health",
  "web",
  "object-store",
  "archive",
];

export const rooms: Readonly<Record<string, Room>> = {
  base: { rooms: [], modules: [] },
  // The only module that calls the C library.
  platform: { rooms: ["base"], modules: ["bun:ffi", "node:*"] },
  config: { rooms: ["base", ...platform], modules: ["minimist", "node:fs", "node:path"] },
  raft: { rooms: ["base"], modules: [] },
  storage: { rooms: ["base", ...platform, "raft/types.ts"], modules: ["msgpackr/pack", "node:*"] },
  peer: {
    // A link begins as a client's connection, so it can get these error replies.
    rooms: ["base", ...platform, "tls", "raft/types.ts", "resp/gateway-errors.ts", "resp/link-errors.ts"],
    modules: ["msgpackr/pack", "bun", "node:*"],
  },
  // The runtime has certificates and handshakes.
  tls: { rooms: ["base", "config", "platform/own-addresses.ts"], modules: ["bun", "node:*"] },
  resp: { rooms: ["base"], modules: [] },
  "shard-state": { rooms: ["base"], modules: [] },
  "object-store": {
    rooms: ["base", ...system],
    modules: ["bun", "node:*"],
  },
  archive: {
    rooms: [
      "base",
      "config/config.ts",
      "config/copied-options.ts",
      "object-store",
      "raft/types.ts",
      "storage/log/record.ts",
    ],
    modules: ["node:crypto", "node:fs"],
  },
  // Whose slots the keys are in is state that replicas share as well.
  keyspace: { rooms: ["base", ...platform, "shard-state", "values"], modules: ["msgpackr/pack"] },
  // A value type has its data structure, its encodings in snapshots and RDB files, and its size. It knows no key.
  values: { rooms: ["base"], modules: ["re2js"] },
  rdb: { rooms: ["base", "keyspace", "values"], modules: [] },
  // Indexes and queries. It has no clock and writes no replies.
  search: {
    rooms: ["base", ...platform, "shard-state", "keyspace", "values"],
    modules: [
      "porter2",
      "double-metaphone",
      "opencc-js/dict/TSCharacters",
      "node:fs",
      "../../../node_modules/multilingual-stemmer/dist/browser/index.js",
      "../../../node_modules/multilingual-stemmer/dist/browser/index_bg.wasm",
    ],
  },
  script: {
    rooms: ["base", ...platform],
    // The engine's binary, and the Lua that runs in it first.
    modules: [
      "../../node_modules/lua-redis-wasm/dist/redis_lua.wasm",
      "./bootstrap.lua",
      "./loading.lua",
      "node:*",
    ],
  },
  engine: { rooms: belowEngine, modules: [] },
  "shard-entries": { rooms: [...belowEngine, "engine"], modules: [] },
  commands: { rooms: [...belowEngine, "engine", "shard-entries", "search"], modules: [] },
  // What nodes and gateways share to pass commands to a leader, and the leader's side of that.
  forwarding: {
    rooms: [...belowEngine, "engine", "shard-entries", "commands", "raft/types.ts", "peer"],
    modules: [],
  },
  // Calls to other servers as their client.
  calls: {
    rooms: ["base", "config", "resp", "peer", "engine/ports/calls-port.ts", "engine/requests/request.ts"],
    modules: [],
  },
  // The format of entries, applying them, and loading a snapshot: for nodes, and for subcommands that read their files.
  "state-machine": {
    rooms: [
      ...belowEngine,
      ...platform,
      "engine",
      "shard-entries",
      "commands",
      "forwarding",
      "raft",
      "storage",
      "peer",
    ],
    modules: [],
  },
  // Between shards. Of the node that it runs on, it knows only some types.
  coordination: {
    rooms: [
      ...belowEngine,
      ...["engine", "shard-entries", "search", "commands", "raft", "peer", "forwarding", "calls"],
      ...["node/replica/replica.ts", "node/followers/catch-up.ts", "node/followers/follower-reads.ts"],
    ],
    modules: [],
  },
  node: {
    // Of rdb only the writer, for those who want the data in Redis' format.
    rooms: [
      "base",
      ...system,
      "platform/own-addresses.ts",
      "config",
      "raft",
      "storage",
      "peer",
      "shard-state",
      "keyspace",
      "values",
      "rdb",
      "script",
      "search",
      "engine",
      "shard-entries",
      "commands",
      "forwarding",
      "calls",
      "state-machine",
      "coordination",
      "resp",
      "archive",
      "object-store/object-store.ts",
    ],
    // A node writes replies, and asks other nodes as a client; what clients send is the server's to read.
    except: ["resp/request-parser.ts", "resp/byte-input.ts"],
    modules: ["node:*"],
  },
  server: {
    // Clients' connections are probed as those between nodes.
    rooms: [
      "base",
      ...platform,
      "platform/own-addresses.ts",
      "config",
      "resp",
      "keyspace",
      "values",
      "engine",
      "commands",
      "forwarding",
      "calls",
      "coordination",
      "node",
      "shard-entries",
      "peer/connection.ts",
      "rdb/rdb-writer.ts",
      "peer/sockets/tcp-option.ts",
      "shard-state/client-address.ts",
      "shard-state/pins.ts",
      "shard-state/remote-levels.ts",
      "shard-state/slots.ts",
      "shard-state/views",
      "storage/disk/disk.ts",
      "storage/disk/explanation.ts",
      "tls",
    ],
    // Only `bun:jsc` collects garbage without throwing away compiled code.
    modules: ["bun", "bun:jsc", "node:*"],
  },
  // The gateway, and in `service` what a node does for gateways.
  gateway: {
    rooms: [
      ...belowEngine,
      "raft/types.ts",
      "peer",
      "engine",
      "shard-entries",
      "commands",
      "forwarding",
      "calls",
      "coordination",
      "node",
      "server",
      "storage/disk/disk.ts",
      "storage/errors.ts",
      "storage/notes/note-file.ts",
    ],
    modules: [],
  },
  // It asks nodes as any client could; how is handed to it.
  health: {
    rooms: [
      "base",
      "config/option.ts",
      "config/options.ts",
      "config/parse-value.ts",
      "resp/link-errors.ts",
      "resp/reply-parser.ts",
      "shard-state/slots.ts",
    ],
    modules: [],
  },
  // It shows what the others know, and asks nodes only as a client of theirs.
  web: {
    rooms: [
      "base",
      "config",
      "resp",
      "peer/connection.ts",
      "peer/hello.ts",
      "tls/secure-context.ts",
      "node/status/status.ts",
      "calls/remote-call.ts",
      "engine/permissions/user.ts",
      "engine/ports",
      "engine/table.ts",
      "shard-state/views",
      "server/bound-addresses.ts",
      "server/client",
      "server/server.ts",
      "server/metrics/largest-keys.ts",
      "health",
    ],
    modules: ["bun", "node:buffer", "node:fs", "node:path"],
  },
  // Snapshots are made, and clusters restored, by applying what is stored: that takes commands and data.
  cli: {
    rooms: [
      "base",
      ...system,
      "config",
      "resp",
      "peer",
      "tls",
      "calls",
      "state-machine",
      "node",
      "storage",
      "engine",
      "shard-entries",
      "commands",
      "keyspace",
      "values",
      "rdb",
      "shard-state",
      "health",
      "host/host-link.ts",
      "platform/own-addresses.ts",
      "object-store",
      "archive",
      "raft/types.ts",
      "search/index-names.ts",
      "search/schema.ts",
      "server/messaging/shown-arguments.ts",
    ],
    // Subcommands that read all data collect garbage more often than the runtime would.
    modules: ["bun:jsc", "node:*"],
  },
  // It starts nodes and passes on what they say, and knows nothing of what they do.
  host: {
    rooms: [
      "base",
      ...system,
      "config",
      "storage",
      "shard-state/slots.ts",
      "coordination/member.ts",
      "node/membership/new-node.ts",
      "server/restart",
      "server/log/line-output.ts",
      "server/log/process-log.ts",
      "server/log/standard-error.ts",
      "server/pid-file.ts",
      "server/start-failure.ts",
      "server/supervised-status.ts",
      "server/supervision.ts",
    ],
    modules: ["node:*"],
  },
  // Prepares a new machine: its options and its installation.
  setup: { rooms: [...all, "host", "cli"], modules: ["node:*"] },
  "heartbeat-worker.ts": { rooms: ["base", ...system, "peer"], modules: ["node:*"] },
  // The simulator runs the assemblies too, so only the other files here touch the machine.
  "threads.ts": { rooms: [] },
  process: {
    rooms: [...all, "host/host-link.ts", "host/plan.ts", "setup", "threads.ts"],
    modules: ["node:*"],
  },
  "check-install.ts": { rooms: [...all, "cli", "setup", "check-restart.ts"], modules: ["node:*"] },
  "check-restart.ts": {
    rooms: [...all, "host", "process"],
    modules: ["node:*"],
  },
  "main.ts": {
    rooms: [...all, "cli", "host", "check-install.ts", "check-restart.ts", "process"],
    modules: ["node:*"],
  },
};

/**
 * What the rooms within a room may use of it: other rooms there, and single files that stand outside of all of them. These files
 * may use them all, and so may other rooms. Rooms that are not named here, as those of `commands`, have no border between them.
 */
export const innerRooms: Readonly<Record<string, readonly string[]>> = {
  "storage/disk": [],
  "storage/log": ["disk", "errors.ts", "owner.ts", "uint53.ts"],
  "storage/tier": ["disk"],
  "storage/notes": ["disk", "errors.ts", "owner.ts", "uint53.ts"],
  "storage/snapshots": ["disk", "log", "notes", "errors.ts", "owner.ts", "uint53.ts"],
  "storage/check": [
    "disk",
    "log",
    "notes",
    "snapshots",
    "errors.ts",
    "owner.ts",
    "data-directory.ts",
    "set-aside.ts",
    "shard-folders.ts",
  ],
  "peer/heartbeats": ["connection.ts", "frame.ts", "header-codec.ts", "hello.ts"],
  "peer/sockets": ["connection.ts"],
  "peer/snapshots": ["flow", "frame.ts", "header-codec.ts", "link.ts", "transport-options.ts"],
  "node/requests": ["configured.ts"],
  "node/replica": ["requests", "configured.ts"],
  "node/followers": ["requests", "replica"],
  "node/tier": ["status"],
  "node/snapshots": ["requests", "replica", "tier"],
  "node/repair": ["requests", "replica", "snapshots", "tier", "member"],
  "node/space": ["requests", "replica", "snapshots", "member"],
  "node/archiving": ["replica", "snapshots", "tier"],
  "node/membership": ["requests", "configured.ts"],
  "server/messaging": [],
  "server/metrics": ["messaging"],
  "server/client": ["messaging", "metrics", "replicas"],
  "server/replicas": ["client", "metrics"],
};

/** The modules that a file names in its imports and exports, types included. */
export function importsOf(file: SourceFile): string[] {
  // Places from the code, names from the text: a path is inside a literal, and an import in a comment is none.
  const statement =
    /^import\b(?!\()[^;]*;|^export (?:type )?(?:\{[^}]*\}|\*[^;]*?) from\b[^;]*;|\bimport\([^)]*\)/gm;
  return [...file.code.matchAll(statement)].flatMap(({ index, 0: { length } }) => {
    const text = file.text.slice(index, index + length).replace(/ with \{[^}]*\}/, "");
    const path = /["'`]([^"'`]+)["'`][^"'`]*$/.exec(text)?.[1];
    return path === undefined ? [] : [path];
  });
}

/** The cycles among the imports of these files. Imports of types count only if `countsTypes`. */
export function importCycles(files: readonly SourceFile[], countsTypes = false): string[] {
  const importsByPath = new Map(
    files.map(({ path, text }) => {
      const all = text.matchAll(/^(?:import|export) [^;]*?from "(\.[^"]+)";/gm);
      const found = all.filter(([statement]) => countsTypes || !/^\w+ type /.test(statement));
      return [path, Array.from(found, ([, target = ""]) => posix.join(posix.dirname(path), target))];
    }),
  );
  const cycles: string[] = [];
  const done = new Set<string>();
  const visit = (path: string, way: readonly string[]): void => {
    if (way.includes(path)) cycles.push([...way.slice(way.indexOf(path)), path].join(" → "));
    if (way.includes(path) || done.has(path)) return;
    for (const target of importsByPath.get(path) ?? []) visit(target, [...way, path]);
    done.add(path);
  };
  for (const { path } of files) visit(path, []);
  return cycles;
}

/** What `file` imports and may not, as sentences. */
export function forbiddenImports(file: SourceFile): string[] {
  const name = roomOf(file.path);
  const room = rooms[name];
  if (room === undefined) return [`${file.path} is in no room of the table`];
  return importsOf(file)
    .filter((path) => !isAllowed(room, name, file.path, path))
    .map((path) => `${file.path} imports ${path}`);
}

function isAllowed(room: Room, name: string, from: string, path: string): boolean {
  if (room.modules.includes(path)) return true;
  if (!path.startsWith(".")) return path.startsWith("node:") && room.modules.includes("node:*");
  const target = posix.join(posix.dirname(from), path).replace(/^src\//, "");
  if (!target.endsWith(".ts") || target.startsWith("..") || target === "main.ts") return false;
  if (room.except?.includes(target) === true) return false;
  const targetRoom = roomOf(`src/${target}`);
  // A room may use those parts of a higher one that are named for it, and they may not use it in turn.
  const part = from.replace(/^src\//, "");
  if (targetRoom !== name && isListed(rooms[targetRoom], part) && !rooms[targetRoom]?.rooms.includes(name))
    return false;
  if (targetRoom === name && !isAllowedWithin(name, posix.dirname(from).replace(/^src\//, ""), target))
    return false;
  return targetRoom === name || isListed(room, target);
}

function isListed(room: Room | undefined, path: string): boolean {
  return room?.rooms.some((each) => `${path}/`.startsWith(`${each}/`)) === true;
}

/** Whether a file in `folder` may use `target`, both in the room `name`. */
function isAllowedWithin(name: string, folder: string, target: string): boolean {
  const allowed = innerRooms[folder];
  if (allowed === undefined || posix.dirname(target) === folder) return true;
  const [, first = ""] = target.slice(name.length).split("/");
  return allowed.includes(first);
}

function roomOf(path: string): string {
  return path.split("/")[1] ?? "";
}
