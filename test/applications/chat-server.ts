// A socket.io server with its Redis adapter, and one browser-side client that is connected to it.

import { createAdapter } from "@socket.io/redis-adapter";
import { Redis } from "ioredis";
import { createServer } from "node:http";
import { Server } from "socket.io";
import { io } from "socket.io-client";

const host = "127.0.0.1";

/** The server uses the node at `redisPort`. `received` collects what its client gets. */
export async function chatServer(redisPort) {
  const [publisher, subscriber] = [0, 1].map(() => new Redis(redisPort, host).on("error", () => undefined));
  const http = createServer();
  const server = new Server(http, {
    adapter: createAdapter(publisher, subscriber, { requestsTimeout: 30_000 }),
  });
  await new Promise((resolve) => http.listen(0, host, resolve));
  const client = io(`http://${host}:${http.address().port}`, { transports: ["websocket"] });
  const received = [];
  client.on("news", (text) => received.push(text));
  await new Promise((resolve) => client.once("connect", resolve));
  // Its reply comes after those to the adapter's subscriptions.
  await subscriber.ping();
  return {
    received,
    broadcast: (text) => server.emit("news", text),
    socketCount: async () => (await server.fetchSockets()).length,
    async close() {
      client.close();
      http.close();
      await server.of("/").adapter.close();
      await Promise.allSettled([publisher.quit(), subscriber.quit()]);
    },
  };
}
