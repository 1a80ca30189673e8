// What systemd forbids to a service, as it is in Debian's unit of redis-server: a node does without, or says which directive it is.

import { expect } from "bun:test";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { vlotExecutable } from "../../support/executable.ts";
import { addressFamilies, type Restrictions, underRestrictions } from "../../support/restrict.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";

const { unix, ipv4, ipv6, netlink } = addressFamilies;

function launch(place: Place, restrictions: Restrictions, flags: readonly string[]) {
  const command = [...underRestrictions(restrictions), vlotExecutable(), "--port", "0", ...flags];
  const env = { ...process.env, INVOCATION_ID: "a service of systemd" };
  return place.adopt(
    Bun.spawn([...command, "--dir", join(place.folder, "n1")], { env, stdout: "pipe", stderr: "pipe" }),
  );
}

/** Where a new cluster's first node says that it is reached, once it serves. */
async function foundedAt(place: Place, restrictions: Restrictions, flags: readonly string[]) {
  const { stdout } = launch(place, restrictions, ["--init", ...flags]);
  let log = "";
  for await (const chunk of stdout) {
    log += Buffer.from(chunk).toString();
    if (log.includes("Ready to accept connections")) break;
  }
  const [, host = log, port] = /Bootstrapped cluster \w+ as node \d+ at (\S+):(\d+)\n/.exec(log) ?? [];
  return { host, port: Number(port) };
}

async function answers(hostname: string, port: number): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  const socket = await Bun.connect({
    hostname,
    port,
    socket: { data: (_, bytes) => resolve(bytes.toString()) },
  });
  socket.write("PING\r\n");
  const answer = await promise;
  socket.end();
  return answer;
}

scenario("a node needs no socket that tells of the machine's addresses", async (place) => {
  const restrictions = { families: [unix, ipv4, ipv6], noPriorities: true };
  const others = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const isReached = others.some(({ internal, family }) => !internal && family === "IPv4");
  const { host } = await foundedAt(place, restrictions, [
    "--requirepass",
    "secret",
    "--cluster-token",
    newToken(),
  ]);
  expect(host).toMatch(isReached ? /^(?!127\.)[\d.]+$/ : /./);
});

for (const [missing, families, loopback, shown] of [
  ["IPv4", [unix, ipv6, netlink], "::1", "[::1]"],
  ["IPv6", [unix, ipv4, netlink], "127.0.0.1", "127.0.0.1"],
] as const) {
  scenario(`a node serves on a machine without ${missing}`, async (place) => {
    const { host, port } = await foundedAt(place, { families }, ["--bind", "* -::*"]);
    expect(host).toBe(shown);
    expect(await answers(loopback, port)).toBe("+PONG\r\n");
  });
}

scenario(
  "a limit on the address space is named, and stops only a node that cannot run under it",
  async (place) => {
    const launchUnder = (gigabytes: number) => {
      const script = `ulimit -v ${gigabytes * 2 ** 20} && exec "$0" --bind 127.0.0.1 --port 0 --dir n1`;
      const command = ["sh", "-c", script, vlotExecutable()];
      return place.adopt(Bun.spawn(command, { cwd: place.folder, stdout: "pipe", stderr: "pipe" }));
    };
    const refused = launchUnder(2);
    expect(await refused.exited).toBe(1);
    expect(await new Response(refused.stderr).text()).toMatch(/limited to 2048 MB.*ulimit -v unlimited/);
    let log = "";
    for await (const chunk of launchUnder(4).stdout) {
      log += Buffer.from(chunk).toString();
      if (log.includes("Ready to accept connections")) break;
    }
    expect(log).toMatch(/limited to 4096 MB.*Ready to accept connections/s);
  },
);

scenario("a node without executable memory names the directive", async (place) => {
  const { exited, stderr } = launch(place, { noExecutableMemory: true }, []);
  expect(await exited).toBe(1);
  expect(await new Response(stderr).text()).toContain("remove MemoryDenyWriteExecute");
});
