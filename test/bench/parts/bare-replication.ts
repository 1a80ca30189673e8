// A lower bound for the latency of three nodes in this runtime: the system calls of a replicated write and of a confirmed read, and little
// else. It has no elections and no keys, and takes one unpipelined SET or GET at a time from each client.
//
//     bun bare-replication.ts PORT FILE                  a follower
//     bun bare-replication.ts PORT FILE PORT2 PORT3      the leader, once its followers listen

import { fdatasyncSync, openSync, writeSync } from "node:fs";

const [portText, path, ...followerPorts] = Bun.argv.slice(2);
const logBytes = 16 * 1024 * 1024;
const log = openSync(path, "w+");
// In small pieces, so that the page cache has small pages, of which a sync writes one.
for (let offset = 0; offset < logBytes; offset += 4096) writeSync(log, new Uint8Array(4096));
fdatasyncSync(log);
let logOffset = 0;

function store(bytes) {
  if (logOffset + bytes.length > logBytes) logOffset = 0;
  Bun.hash.crc32(bytes);
  logOffset += writeSync(log, bytes, 0, bytes.length, logOffset);
  fdatasyncSync(log);
}

function listen(data) {
  const socket = { open: (opened) => void opened.setNoDelay(true), data };
  Bun.listen({ hostname: "127.0.0.1", port: Number(portText), socket });
}

/** A message is a length of two bytes and that many bytes of writes. Each gets one byte as its answer. */
function follow() {
  let unread = Buffer.alloc(0);
  listen((leader, chunk) => {
    const bytes = unread.length === 0 ? chunk : Buffer.concat([unread, chunk]);
    let [end, count] = [0, 0];
    for (; end + 2 <= bytes.length && end + 2 + bytes.readUInt16LE(end) <= bytes.length; count++)
      end += 2 + bytes.readUInt16LE(end);
    unread = bytes.subarray(end);
    if (end > 2 * count) store(bytes.subarray(0, end));
    leader.write(new Uint8Array(count));
  });
}

async function lead() {
  const message = Buffer.alloc(0x1_0000);
  /** For each message that no follower has answered, the clients that wait for it and their replies. */
  const open = [];
  let [gathered, messageBytes, committedCount] = [[], 2, 0];
  const connect = (port) => {
    let answeredCount = 0;
    const data = (_follower, answers) => {
      for (answeredCount += answers.length; committedCount < answeredCount; committedCount++)
        for (const [client, reply] of open.shift()) client.write(reply);
    };
    const socket = { open: (opened) => void opened.setNoDelay(true), data };
    return Bun.connect({ hostname: "127.0.0.1", port: Number(port), socket });
  };
  const followers = await Promise.all(followerPorts.map(connect));
  const send = () => {
    message.writeUInt16LE(messageBytes - 2);
    const bytes = message.subarray(0, messageBytes);
    for (const follower of followers) follower.write(bytes);
    if (messageBytes > 2) store(bytes);
    open.push(gathered);
    [gathered, messageBytes] = [[], 2];
  };
  listen((client, request) => {
    const name = request.latin1Slice(8, 11);
    // redis-benchmark begins with two CONFIG GET.
    if (name !== "SET" && name !== "GET") return void client.write("-ERR\r\n-ERR\r\n");
    if (name === "SET") messageBytes += request.copy(message, messageBytes);
    if (gathered.push([client, name === "SET" ? "+OK\r\n" : "$-1\r\n"]) === 1) setImmediate(send);
  });
}

if (followerPorts.length === 0) follow();
else await lead();
console.log("listening");
