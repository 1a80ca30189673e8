// A whole node under virtual time, on which one probe runs after the other. A call takes the path of a client's: the request parser, the
// router, the log, the handler and the reply encoder.

import { indexesOf } from "../../../src/search/indexes.ts";
import { forkOf } from "../../../src/values/value.ts";
import { ReplyParser } from "../../../src/resp/reply-parser.ts";
import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { plain } from "../../server/test-client.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";
import { derivations, derivedSettings, feedKey, ruleFor } from "./derived.ts";
import { linkedDimensions, states, values } from "./stored.ts";

/** Little background work falls into a probe. */
const settings = { "log-max-file-size": "4gb", "periodic-interval": "1000" };
/** A call that has not been answered by then waits for something. */
const patienceMs = 2000;
const marker = "end of the setup";
const keptReplyBytes = 100;
const coolingStepsMax = 100;
const nothing = () => undefined;

/** By kind, dimension and size: a value to copy. */
const templates = new Map();

export class ProbedNode {
  #world;
  #process;
  #client;
  #onReply = (_chunk) => undefined;
  /** The data that were stored last, and the log index at that time. */
  #prepared = { data: "", index: 0 };

  #derives;
  #templates = new Map();
  /** What the connections of `derivations` have received. */
  derivedBytes = 0;

  /** With `derives`, everything in derived.ts is turned on. */
  constructor(derives = false) {
    const all = { ...settings, ...(derives && derivedSettings) };
    this.#world = new VirtualWorld({ seed: 3, machines: 1, isWatched: false, settings: all });
    this.#world.formCluster();
    this.#process = this.#world.machines[0].process;
    this.#derives = derives;
    if (derives) for (const calls of derivationsOf("connections")) this.#listen(calls);
  }

  /** Without the entries of the feed, which are derived. */
  get storedBytes() {
    const { keyspace } = this.#process.node;
    return (keyspace?.dataBytes ?? 0) - (keyspace?.db(0).peekStored(feedKey, true)?.recordBytes ?? 0);
  }

  /** Waits until the indexes have all changes. */
  settle() {
    const { keyspace } = this.#process.node;
    this.#waitUntil(() => indexesOf(keyspace).all.every(({ isCurrent }) => isCurrent));
  }

  /** Moves to the tier all that can leave memory. */
  coolDown() {
    const { tier } = this.#process.node.keyspace;
    const { budgetBytes } = tier;
    this.#process.run(() => {
      tier.budgetBytes = 1;
      for (let left = coolingStepsMax; tier.step() && left > 0; left--);
      tier.budgetBytes = budgetBytes;
      tier.step();
    });
  }

  /**
   * Opens a new connection, and replaces all data. The first key gets the grown value, and further keys a small one. False if an earlier
   * probe has left the node unable to serve.
   */
  prepare({ kind, dimension }, size, keys) {
    if (this.#world.leader === undefined) return false;
    this.#connect();
    const data = [kind, dimension, size, ...keys].join(" ");
    // Subscriptions end with their connection.
    if (data === this.#prepared.data && !this.hasChanged && kind !== "pubsub")
      return this.#runAll([["HELLO", "3"]]);
    const { keyspace } = this.#process.node;
    const namesOf = (what) => [...keyspace.definitions.entries(what)].map(([name]) => name);
    const users = namesOf("user").filter((name) => name !== "default");
    const isServing = this.#runAll([
      ["HELLO", "3"],
      ...(users.length > 0 ? [["ACL", "DELUSER", ...users]] : []),
      ...(namesOf("script").length > 0 ? [["SCRIPT", "FLUSH"]] : []),
      ...(namesOf("library").length > 0 ? [["FUNCTION", "FLUSH"]] : []),
      ...(keyspace.feeds.all.length > 0 && this.#derives ? [["CHANGEFEED", "DROP", feedKey]] : []),
      ["FLUSHDB"],
      ...(states[kind]?.[dimension](size) ?? []),
    ]);
    if (!isServing) return false;
    if (values[kind] !== undefined && !this.#store(kind, dimension, size, keys)) return false;
    if (this.#derives) {
      if (!this.#runAll(derivationsOf("definitions"))) return false;
      this.settle();
    }
    this.#prepared = { data, index: this.#lastIndex };
    return true;
  }

  /** Whether a call since the last `prepare` has gone through the log, or has started a snapshot. */
  get hasChanged() {
    return this.#lastIndex !== this.#prepared.index || this.#process.node.snapshots.isSaving;
  }

  get #lastIndex() {
    return this.#process.node.raftStatus().log.currentIndex;
  }

  /** The replies to `calls`, as plain values. */
  ask(calls) {
    const parser = new ReplyParser();
    const replies = [];
    this.#onReply = (chunk) => {
      parser.push(new Uint8Array(chunk));
      for (let reply = parser.next(); reply !== null; reply = parser.next()) replies.push(plain(reply));
    };
    this.#exchange(requestOf(calls), () => replies.length === calls.length);
    return replies;
  }

  /** Sends an encoded request. Returns the length and the beginning of the reply, which is empty if none comes. */
  send(request) {
    const reply = { bytes: 0, head: "" };
    this.#onReply = (chunk) => {
      if (reply.bytes === 0) reply.head = chunk.latin1Slice(0, Math.min(chunk.length, keptReplyBytes));
      reply.bytes += chunk.length;
    };
    this.#exchange(request, () => reply.bytes > 0);
    return reply;
  }

  /** The same for a data command that only nodes may send. */
  sendAsNode(args) {
    const reply = { bytes: 0, head: "" };
    this.#process.run(() =>
      this.#process.node.calls.ask({ args, dbIndex: 0 }, (answer) => {
        reply.bytes = bytesOf(answer);
        reply.head = answer.kind === "error" ? `-${answer.text}` : answer.kind;
      }),
    );
    this.#waitUntil(() => reply.bytes > 0);
    return reply;
  }

  #exchange(request, isComplete) {
    this.#process.run(() => this.#client.connection.received(request));
    this.#waitUntil(isComplete);
  }

  #waitUntil(isComplete) {
    for (let stepMs = 1 / 4; stepMs < patienceMs && !isComplete(); stepMs *= 2) this.#world.run(stepMs);
  }

  #connect() {
    const last = this.#client;
    const socket = socketOf((bytes) =>
      this.#onReply(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
    );
    this.#process.run(() => {
      last?.connection.socketClosed();
      this.#client = this.#process.server.adopt(socket);
    });
  }

  /** Opens a connection that stays open. */
  #listen(calls) {
    let replies = "";
    let isOpen = false;
    const socket = socketOf((bytes) => {
      if (isOpen) this.derivedBytes += bytes.length;
      else replies += Buffer.from(bytes).latin1Slice();
    });
    this.#process.run(() => this.#process.server.adopt(socket).connection.received(requestOf(calls)));
    this.#world.run(patienceMs);
    if (/^-[A-Z]+ /m.test(replies)) throw new Error(`${calls.join(" ")}: ${replies}`);
    isOpen = true;
  }

  /** Whether all succeed. */
  #runAll(calls) {
    let replies = "";
    this.#onReply = (chunk) => void (replies += chunk.latin1Slice());
    const isComplete = () => replies.endsWith(`${marker}\r\n`);
    this.#exchange(requestOf([...calls, ["ECHO", marker]]), isComplete);
    return isComplete() && !/^-/m.test(replies);
  }

  #store(kind, dimension, size, keys) {
    const sizeAt = (at) => (at === 0 ? size : 1);
    if (linkedDimensions.has(dimension))
      return this.#runAll(keys.flatMap((key, at) => values[kind][dimension](key, sizeAt(at))));
    const copied = keys.map((_, at) => this.#template(kind, dimension, sizeAt(at)));
    const { keyspace } = this.#process.node;
    for (const [at, key] of keys.entries()) keyspace.db(0).set(key, copied[at]());
    return !this.#derives || kind !== "tsdb-type" || this.#runAll(keys.flatMap(ruleFor));
  }

  /** Returns what makes a copy. */
  #template(kind, dimension, size) {
    const name = `${kind} ${dimension} ${size}`;
    // The pages of a value belong to the tier of its node.
    const known = this.#derives ? this.#templates : templates;
    if (!known.has(name)) {
      if (!this.#runAll(values[kind][dimension](name, size))) throw new Error(`${name} was not stored`);
      known.set(name, forkOf(this.#process.node.keyspace.db(0).peek(name).value));
      this.#runAll([["DEL", name]]);
    }
    return () => forkOf(known.get(name));
  }
}

function derivationsOf(part) {
  return Object.values(derivations).flatMap((derivation) => derivation[part] ?? []);
}

function socketOf(received) {
  return {
    remoteAddress: "127.0.0.1",
    remotePort: 1,
    localAddress: "n1",
    localPort: 6379,
    end: nothing,
    pause: nothing,
    resume: nothing,
    write(bytes) {
      received(bytes);
      return bytes.length;
    },
  };
}

/** About the length of the encoded reply. */
function bytesOf({ text = "", items = [] }) {
  return items.reduce((bytes, item) => bytes + bytesOf(item), 4 + text.length);
}

export function requestOf(calls) {
  return Buffer.concat(calls.map((args) => encodeRequest(args)));
}
