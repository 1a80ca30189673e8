// What install.sh does about an operator's mistakes. It runs under ROOT, with busybox's shell and tools where that is installed.

import { expect } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../docs/pages.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

/** Returns a function that makes a machine. The release's executable is a script that starts the real one. */
async function site(place) {
  const [program, release, tools] = ["program", "release", "tools"].map((name) => join(place.folder, name));
  writeFileSync(program, `#!/bin/sh\nexec ${vlotExecutable()} "$@"\n`, { mode: 0o755 });
  const target = ["--release", "--target", `linux-${process.arch}`, "--program", program, "--level", "0"];
  const command = [process.execPath, join(root, "build.ts"), ...target, "--output", release];
  expect(await Bun.spawn(command, { stdout: "ignore" }).exited).toBe(0);
  mkdirSync(tools);
  if (Bun.which("busybox") !== null) Bun.spawnSync([Bun.which("busybox"), "--install", "-s", tools]);
  return (name) => {
    const [ROOT, port] = [join(place.folder, name), freePorts(1)[0]];
    const read = (path) => readFileSync(join(ROOT, path), "utf8");
    place.atEnd(() => {
      for (const path of ["run/vlot.pid", "run/vlot-gateway.pid"])
        if (existsSync(join(ROOT, path))) process.kill(Number(read(path)), "SIGKILL");
    });
    const install = async (flags, variables = {}) => {
      const env = { PATH: `${tools}:${process.env.PATH}`, ROOT, ...variables };
      const child = Bun.spawn(["sh", join(release, "install.sh"), "--from", release, ...flags], {
        env,
        stderr: "pipe",
      });
      const [output, errors] = await Promise.all([child.stdout.text(), place.adopt(child).stderr.text()]);
      return { status: await child.exited, output, errors };
    };
    const address = `127.0.0.1:${port}`;
    const answers = (password, words, reply) =>
      until(`${name} answers ${words}`, async () => {
        const client = await place.connect(port, { password });
        return (await client.ask(...words.split(" ")).finally(() => client.close())) === reply;
      });
    return { ROOT, address, answers, install, read, own: ["--bind", "127.0.0.1", "--port", String(port)] };
  };
}

const failure = (message) => ({ status: 1, errors: expect.stringMatching(message) });
const success = { status: 0, errors: "" };

long(scenario)("install.sh names what is wrong, and leaves nothing", async (place) => {
  const { ROOT, install, own, read } = (await site(place))("a machine");
  const [token, file] = [newToken(), join(place.folder, "token")];
  writeFileSync(file, token.slice(0, -2));
  const socket = { data: (client) => void client.write("$19\r\nredis_version:7.2.4\r\n") };
  const redis = Bun.listen({ hostname: "127.0.0.1", port: 0, socket });
  place.atEnd(() => redis.stop(true));
  const failingStart = ["--unixsocket", join(place.folder, "missing/socket")];
  for (const [flags, env, message] of [
    [[], { VLOT_CLUSTER_TOKEN: token.slice(0, -2) }, /^vlot: VLOT_CLUSTER_TOKEN: .*mistyped/],
    [[], { VLOT_REQUIREPASS: "a\nb" }, /^vlot: VLOT_REQUIREPASS: the value must have only one line/],
    [[], { VLOT_REQUIRE_PASS: "a" }, /did you mean VLOT_REQUIREPASS/],
    [["--cluster-token-file", file], {}, /^vlot: --cluster-token-file: .*mistyped/],
    [["--maxmemroy", "1gb"], {}, /^vlot: --maxmemroy: unknown option/],
    [["--requirepass"], {}, /--requirepass needs a value/],
    [["--join", "192.0.2.1"], { SUDO_USER: "a" }, /VLOT_CLUSTER_TOKEN is not set. sudo drops/],
    [["--port", String(redis.port)], {}, /is in use by a Redis\./],
    [failingStart, {}, /missing\/socket[^]*was undone/],
  ]) {
    expect(await install([...own, ...flags], env)).toMatchObject(failure(message));
    expect(existsSync(ROOT)).toBeFalse();
  }

  for (const folder of ["etc/default", "var/lib/vlot"]) mkdirSync(join(ROOT, folder), { recursive: true });
  for (const path of ["etc/default/vlot", "var/lib/vlot/own"]) writeFileSync(join(ROOT, path), "A=1\n");
  const before = readdirSync(ROOT, { recursive: true }).toSorted();
  const archive = {
    VLOT_ARCHIVE_URL: "s3://b",
    VLOT_ARCHIVE_ENDPOINT: `http://127.0.0.1:${redis.port}`,
    AWS_ACCESS_KEY_ID: "id",
  };
  const undone = await install([...own, ...failingStart], archive);
  expect(undone).toMatchObject({ ...failure("undone"), output: expect.stringContaining("etc/default/vlot") });
  expect([readdirSync(ROOT, { recursive: true }).toSorted(), read("etc/default/vlot")]).toEqual([
    before,
    "A=1\n",
  ]);
});

long(scenario)(
  "install.sh applies variables, repairs what has never served, and keeps the installed role",
  async (place) => {
    const [m1, m2, app] = ["m 1", "m2", "app"].map(await site(place));
    const token = { VLOT_CLUSTER_TOKEN: newToken() };
    const [password, key, store] = ["password", "key", "store"].map((name) => join(place.folder, name));
    writeFileSync(password, "one\r\n");
    writeFileSync(key, "5f".repeat(32));
    mkdirSync(store);
    const variables = {
      ...token,
      VLOT_REQUIREPASS_FILE: password,
      VLOT_ARCHIVE_URL: `file://${store}`,
      VLOT_ARCHIVE_KEY_FILE: key,
    };
    for (let run = 0; run < 2; run++) {
      expect(await m1.install([...m1.own, "--init"], variables)).toMatchObject(success);
      await m1.answers("one", "SET k v", "OK");
    }
    expect(statSync(join(m1.ROOT, "etc/vlot/archive.key")).mode & 0o777).toBe(0o600);

    const join1 = { VLOT_JOIN: m1.address };
    expect(await m2.install(m2.own, { ...join1, VLOT_CLUSTER_TOKEN: newToken() })).toMatchObject(
      failure("another cluster-token"),
    );
    expect(await m2.install([...m2.own, "--timeout", "77"])).toMatchObject(success);
    await m2.answers(undefined, "PING", "PONG");
    const corrected = await m2.install(m2.own, { ...token, ...join1 });
    expect(corrected).toMatchObject({
      ...success,
      output: expect.stringContaining("cluster: requirepass, archive-url"),
    });
    await m2.answers("one", "GET k", "v");
    expect(m2.read("etc/vlot/vlot.conf")).not.toContain("timeout 77");

    const { output } = await runVlot(place, ["token", "--gateway", m1.address], token);
    const gateway = (address) => [...app.own, "--role", "gateway", "--join", address];
    const login = { VLOT_GATEWAY_TOKEN: output.trim() };
    expect(await app.install(gateway(m1.address))).toMatchObject(failure("VLOT_GATEWAY_TOKEN is not set"));
    expect((await app.install(gateway(`127.0.0.1:${freePorts(1)}`), login)).errors).toContain(
      "no node of join answers",
    );
    expect(await app.install(gateway(m1.address), login)).toMatchObject(success);
    await app.answers("one", "GET k", "v");
    for (const [flags, env] of [
      [[]],
      [[], token],
      [[...app.own, "--bootstrap-expect", "3", "--join", m1.address], token],
    ])
      expect((await app.install(flags, env)).output).toContain("The gateway still runs its old executable");
    expect(readdirSync(join(app.ROOT, "etc/vlot")).toSorted()).toEqual(["gateway-token", "gateway.conf"]);

    const change = (...more) => m1.install(["--maxmemory", "2gb", ...more], { VLOT_REQUIREPASS: "two" });
    const state = () => [
      m1.read("etc/vlot/requirepass"),
      m1.read("etc/vlot/vlot.conf").match(/^(init|maxmemory) .*/gm),
    ];
    expect((await change()).errors.match(/\S+(?= was not applied)/g)).toEqual([
      "--maxmemory",
      "VLOT_REQUIREPASS",
    ]);
    expect(await change("--reconfigure", "--dir", place.folder)).toMatchObject(
      failure("not be the same node"),
    );
    expect(state()).toEqual(["one\n", ["init yes"]]);
    expect(await change("--reconfigure")).toMatchObject({
      ...success,
      output: expect.stringContaining("vlot restart"),
    });
    expect(state()).toEqual(["two\n", ["init yes", "maxmemory 2gb"]]);
    writeFileSync(key, "60".repeat(32));
    expect(await m1.install(["--reconfigure"], variables)).toMatchObject(failure("older objects need it"));
  },
);
