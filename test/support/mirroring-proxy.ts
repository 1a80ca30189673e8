// Gives two servers the same input from a program whose commands differ from run to run.

import { type AddressInfo, connect, createServer } from "node:net";
import type { Place } from "./scenario.ts";

/** Clients of the returned port talk to `port`. What they send also goes to `mirrorPort`, whose replies are dropped. */
export async function startMirroringProxy(place: Place, port: number, mirrorPort: number): Promise<number> {
  const server = createServer((client) => {
    const [main, mirror] = [connect(port, "127.0.0.1"), connect(mirrorPort, "127.0.0.1")];
    client.pipe(main).pipe(client);
    client.pipe(mirror).resume();
    for (const socket of [client, main, mirror]) socket.on("error", () => client.destroy());
    client.on("close", () => [main, mirror].map((socket) => socket.end()));
  });
  await new Promise<void>((listening) => void server.listen(0, "127.0.0.1", listening));
  place.atEnd(() => void server.close());
  return (server.address() as AddressInfo).port;
}
