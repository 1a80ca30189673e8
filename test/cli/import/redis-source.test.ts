import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { downloadRdb } from "../../../src/cli/import/redis-source.ts";
import { FakeNetwork } from "../../peer/fake-network.ts";
import { VirtualClock } from "../../peer/virtual-clock.ts";

const address = { host: "redis", port: 6379 };
const beforeFile = "+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+FULLRESYNC id 0\r\n$9\r\n";

/** A download from a server that says `answers` as soon as it is asked anything. */
function begin(answers: string, receive: (chunk: Uint8Array) => void = () => undefined) {
  const clock = new VirtualClock();
  const network = new FakeNetwork(clock, new SeededRandom(1));
  let hasAnswered = false;
  network.listen(address.host, address.port, (end) => ({
    data: () => {
      if (!hasAnswered) end.write(Buffer.from(answers));
      hasAnswered = true;
    },
    drain: () => undefined,
    closed: () => undefined,
  }));
  const outcome = downloadRdb({ network, clock, address, login: null, receive }).then(
    () => "complete",
    (error: unknown) => error,
  );
  clock.advance(1000);
  return { clock, network, outcome };
}

test("downloadRdb() leaves nothing behind when the file is there", async () => {
  let file = "";
  const { clock, network, outcome } = begin(
    `${beforeFile}REDIS0011`,
    (chunk) => void (file += Buffer.from(chunk)),
  );
  expect(await outcome).toBe("complete");
  expect(file).toBe("REDIS0011");
  expect(network.openConnections).toEqual([]);
  expect(clock.pendingTimers).toBe(0);
});

test("downloadRdb() fails when the connection is cut before the end", async () => {
  const { network, outcome } = begin(`${beforeFile}REDIS`);
  network.openConnections[0]?.cut();
  expect(await outcome).toMatchObject({
    code: "INTERRUPTED",
    message: "redis:6379: the source closed the connection after 5 bytes of its data",
  });
});

test("downloadRdb() waits a minute for the next byte", async () => {
  const { clock, network, outcome } = begin(`${beforeFile}REDIS`);
  clock.advance(58_000);
  expect(network.openConnections).toHaveLength(1);
  clock.advance(2000);
  expect(network.openConnections).toEqual([]);
  expect(await outcome).toMatchObject({
    code: "INTERRUPTED",
    message: "redis:6379: the source sent nothing for 60 seconds after 5 bytes of its data",
  });
});

test("downloadRdb() ends with what the receiver throws", async () => {
  const refused = new Error("no more");
  const { network, outcome } = begin(`${beforeFile}REDIS`, () => {
    throw refused;
  });
  expect(await outcome).toBe(refused);
  expect(network.openConnections).toEqual([]);
});
