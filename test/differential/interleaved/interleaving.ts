// Runs a schedule on vlot and on redis-server, step by step, and compares all replies to the byte.

import { until } from "../../support/until.ts";
import { bulkOf } from "../comparison/reply-text.ts";
import { SocketTarget } from "../targets/socket-target.ts";
import {
  allKeys,
  connectionCount,
  countingScript,
  restrictedConnection,
  restrictedUser,
  setupCommands,
} from "./schedule.ts";
import { Watchdog } from "../../support/watchdog.ts";

const shownSteps = 12;
const replyMsMax = 30_000;
const refusedOnShards = /^-ERR Script attempted to use all keys/;

/**
 * Connection `n` goes to `nodes[n % nodes.length]`. Returns the first difference with the steps before it, or "". `fault` is called once
 * in the second half, while nothing blocks; the connections must stay open.
 */
export async function firstDifference(schedule, { nodes, redis, stepCount, password, fault }) {
  const addresses = nodes.map(({ port }) => ({ host: "127.0.0.1", port }));
  const ours = await connectAll("vlot", addresses, password);
  const theirs = await connectAll("redis", [{ path: redis.socketPath }]);
  /** The open replies of both servers, by connection. */
  const blocked = new Map();
  const history = [];
  let hasFault = fault === undefined;
  const differenceOf = (command, own, real) => {
    if (own === real || (command[1] === countingScript && refusedOnShards.test(own))) return "";
    const replies = `vlot  ${JSON.stringify(own)}\nredis ${JSON.stringify(real)}`;
    return `${history.slice(-shownSteps).join("\n")}\n\n${command.join(" ")}\n${replies}`;
  };
  try {
    for (let count = 0; count < stepCount; count++) {
      if (!hasFault && 2 * count >= stepCount && blocked.size === 0) {
        hasFault = true;
        await fault();
      }
      const free = [...Array(connectionCount).keys()].filter((connection) => !blocked.has(connection));
      const { connection, commands } = schedule.next(free);
      history.push(`${connection}: ${commands.map((args) => args.join(" ")).join(" | ")}`);
      const [own, real] = [ours, theirs].map(({ clients }) => send(clients[connection], commands));
      const open = commands.map((command, at) => ({ command, own: own[at], real: real[at] }));
      if (/^B[LZ]POP/.test(commands.at(-1)[0])) blocked.set(connection, open.pop());
      await Promise.all(open.map((each) => each.real));
      if (blocked.size > 0) open.push(...(await takeServed(blocked, theirs)));
      for (const each of open) {
        const difference = differenceOf(each.command, await replyOrSilence(each.own), await each.real);
        if (difference !== "") return difference;
      }
      if (blocked.has(connection)) await ours.awaitBlocked(blocked.size);
    }
    if (!hasFault) return "the fault was never made";
    const last = ["EXISTS", ...allKeys];
    const [[own], [real]] = await Promise.all(
      [ours, theirs].map(({ observers }) => observers[0].exchange([last])),
    );
    return differenceOf(last, own, real);
  } finally {
    await Promise.all([...ours.all, ...theirs.all].map((client) => client.close()));
  }
}

/** One write, and a promise for each reply. A reply that never comes is null. */
function send(client, commands) {
  return client.send(commands).map((reply) => reply.catch(() => null));
}

async function replyOrSilence(reply) {
  const silence = Promise.withResolvers();
  const watchdog = new Watchdog("a reply", replyMsMax, () => silence.resolve("no reply"));
  return Promise.race([reply, silence.promise]).finally(() => watchdog.stop());
}

/** Removes the commands that do not block on Redis from `blocked`, and returns them. */
async function takeServed(blocked, theirs) {
  const served = [];
  for (const [connection, open] of blocked) {
    const isBlocked = async () => {
      const [line] = await theirs.observers[0].exchange([["CLIENT", "LIST", "ID", theirs.ids[connection]]]);
      return / flags=\w*b/.test(line);
    };
    let hasReply = false;
    void open.real.then(() => (hasReply = true));
    while (!hasReply && !(await isBlocked()));
    if (!hasReply) continue;
    blocked.delete(connection);
    served.push(open);
  }
  return served;
}

async function connectAll(name, addresses, password) {
  const connect = async (address) => {
    const client = await SocketTarget.connect(name, address);
    if (password !== undefined) await client.exchange([["AUTH", password]]);
    return client;
  };
  const observers = await Promise.all(addresses.map(connect));
  const clients = await Promise.all(
    Array.from({ length: connectionCount }, (_, at) => connect(addresses[at % addresses.length])),
  );
  await observers[0].exchange(setupCommands);
  const ids = [];
  for (const client of clients) ids.push((await client.exchange([["CLIENT", "ID"]]))[0].slice(1, -2));
  await clients[restrictedConnection].exchange([["AUTH", ...restrictedUser]]);
  const blockedOf = async (connection) => {
    const observer = observers[connection % observers.length];
    const [line] = await observer.exchange([["CLIENT", "LIST", "ID", ids[connection]]]);
    return / flags=\w*b/.test(bulkOf(line) ?? line);
  };
  const awaitBlocked = (count) =>
    until(`${count} blocked clients`, async () => {
      const states = await Promise.all(clients.map((_, connection) => blockedOf(connection)));
      return states.filter(Boolean).length === count;
    });
  return { clients, observers, ids, all: [...clients, ...observers], awaitBlocked };
}
