// Applies a recorded log to an empty state, and reports everything that a client or another replica can observe of it.

import { unlimitedMemory } from "../../src/base/memory-budget.ts";
import { bytesOf, byteStringOf } from "../../src/base/byte-strings.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { unheardCalls } from "../../src/engine/inner-calls.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { keyspaceChunks, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { StateMachine } from "../../src/state-machine/state-machine.ts";
import { forEachCommand } from "../../src/state-machine/batch-reader.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { reloaded } from "../keyspace/reloaded.ts";
import { isVisibleToClients } from "../../src/keyspace/change-events.ts";
import { viewsFor } from "../support/argument-views.ts";

export const table = new CommandTable(allCommands);

/** A digest takes time by the size of the data. */
const entriesPerDigest = 16;
/** Of a longer reply, the first byte and a checksum are stored. */
const replyBytesMax = 40;

const ignored = () => undefined;
const checksumOf = (data) => Bun.hash.crc32(data).toString(36);
const hasDigest = (entries, at) => (at + 1) % entriesPerDigest === 0 || at === entries.length - 1;

/** The commands of an entry. */
export function callsOf({ body }) {
  const calls = [];
  if (body === null) return calls;
  forEachCommand(bytesOf(body), (dbIndex, args, caller) => {
    calls.push({ command: table.lookup(args).command, args, dbIndex, caller });
  });
  return calls;
}

/**
 * As the leader applies it, which answers its clients. Returns for each entry the replies, the keyspace events, `used_memory` and, for
 * some entries, the digest and a checksum of the snapshot. `answered` gets each call with its whole reply.
 */
export function replay(entries, answered = ignored) {
  const reply = new ReplyBuffer();
  const machine = new StateMachine(table, eventsWith(reply));
  const events = observe(machine.keyspace);
  const takeReply = () => byteStringOf(reply.takeAll());
  return entries.map((entry, at) => {
    const { keyspace } = machine;
    machine.beginEntry({ ...entry, index: at + 1 });
    // The first is for the blocked clients whose time is up.
    const replies = [takeReply()];
    for (const call of callsOf(entry)) {
      machine.run({ ...call, views: viewsFor(call.command, call.args, at) }, reply);
      replies.push(takeReply());
      answered(call, replies.at(-1));
    }
    return {
      replies: replies.map((text) =>
        text.length > replyBytesMax ? text[0] + checksumOf(bytesOf(text)) : text,
      ),
      events: events.length === 0 ? "" : checksumOf(events.splice(0).join("\n")),
      usedMemory: keyspace.dataBytes,
      ...(hasDigest(entries, at) ? fingerprintsOf(keyspace) : {}),
    };
  });
}

/**
 * As a follower applies it: from the bodies, without replies or observers. It also defragments, and restarts from a snapshot now and
 * then. Returns the part of the results of `replay` that it knows.
 */
export function replayAsFollower(entries) {
  const machine = new StateMachine(table);
  return entries.map((entry, at) => {
    machine.beginEntry({ ...entry, index: at + 1 });
    if (entry.body !== null) machine.runBody(bytesOf(entry.body));
    if (at % 5 === 0) machine.keyspace.defragment();
    if (at % 101 === 100) restart(machine);
    const { keyspace } = machine;
    return { usedMemory: keyspace.dataBytes, ...(hasDigest(entries, at) ? fingerprintsOf(keyspace) : {}) };
  });
}

function restart(machine) {
  const { appliedIndex: index, keyspace, stampMs } = machine;
  const head = { point: { index, stampMs }, membership: { membership: { level: keyspace.level } } };
  machine.restore({ keyspace: reloaded(keyspace), head, dropped: [] });
}

function fingerprintsOf(keyspace) {
  const snapshot = Buffer.concat(Array.from(keyspaceChunks(keyspace), (chunk) => Buffer.from(chunk)));
  return { digest: stateDigest(keyspace).slice(0, 10), snapshot: checksumOf(snapshot) };
}

/** The replies to blocked clients follow the reply of the command that causes them. */
function eventsWith(reply) {
  return {
    waiting: {
      replyTo: () => reply,
      denied: ignored,
      resolved: (waiterId) => reply.simple(`served ${waiterId}`),
      dropped: (waiterId) => reply.simple(`dropped ${waiterId}`),
      wallMs: () => 0,
    },
    published: () => 0,
    restricted: ignored,
    settingsChanged: ignored,
    logged: ignored,
    progressed: ignored,
    innerCalls: () => unheardCalls,
    stoppedScripts: { add: ignored, has: () => false },
    memoryBudget: unlimitedMemory,
  };
}

/** Returns the list to which the keyspace's events are added. */
function observe(keyspace) {
  const events = [];
  let name = "";
  const keyChanged = (changed) => {
    const { change, dbIndex, key, event } = changed;
    if (isVisibleToClients(changed)) events.push(`${name} ${change} ${dbIndex} ${key} ${event}`);
  };
  keyspace.observer = {
    commandBegins: (command) => (name = command.name),
    keyChanged,
    keyNoticed: keyChanged,
    databaseChanged: (dbIndex) => events.push(`${name} all ${dbIndex}`),
    keyMissed: (dbIndex, key) => events.push(`${name} missed ${dbIndex} ${key}`),
  };
  return events;
}
