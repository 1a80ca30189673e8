// A release folder, and install.sh with it: the commands of docs/reference/deployment.md and docs/reference/gateway.md, and what must not be installed.

import { afterAll, expect } from "bun:test";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readPages, root } from "../../docs/pages.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { hasCommit, releasedCommits } from "../../support/history.ts";
import { Lan, lanScenario } from "../../support/lan.ts";
import { longest, long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { bootSystemd, systemdScenario } from "../../support/systemd-machine.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

const release = mkdtempSync(join(tmpdir(), "vlot-release-"));
afterAll(() => rmSync(release, { recursive: true }));

const platform = `linux-${process.arch}`;
let build = null;

const cutOff = (bytes) => bytes.subarray(0, bytes.length / 2);
const flipped = (bytes) => bytes.with(99, bytes[99] ^ 1);

function built() {
  const flags = ["--release", "--target", platform, "--program", vlotExecutable(), "--level", "0"];
  build ??= Bun.spawn([process.execPath, join(root, "build.ts"), ...flags, "--output", release], {
    stdout: "ignore",
  }).exited;
  return build;
}

/** Returns the directory to give as ROOT. The daemons that start under it end with the test. */
function rootFor(place, name) {
  const folder = join(place.folder, name);
  place.atEnd(() => {
    for (const pidfile of ["vlot", "vlot-gateway"].map((service) => join(folder, `run/${service}.pid`)))
      if (existsSync(pidfile)) process.kill(Number(readFileSync(pidfile, "utf8")), "SIGKILL");
  });
  return folder;
}

async function install(place, from, flags, env) {
  const child = Bun.spawn(["sh", join(release, "install.sh"), "--from", from, ...flags], {
    env: { ...process.env, ...env },
    stderr: "pipe",
  });
  place.adopt(child);
  const [output, errors] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return { status: await child.exited, output, errors };
}

long(scenario)(
  "install.sh installs nothing from a corrupt release, or with a wrong option",
  async (place) => {
    expect(await built()).toBe(0);
    const ROOT = rootFor(place, "machine");
    const refuses = async (from, flags, env, message) => {
      const { status, errors } = await install(place, from, flags, { ROOT, ...env });
      expect([status, errors, existsSync(ROOT)]).toEqual([1, expect.stringContaining(message), false]);
    };
    const copy = join(place.folder, "copy");
    for (const [name, change] of [
      [`vlot-${platform}.xz`, cutOff],
      [`vlot-${platform}.xz`, flipped],
      ["vlot-service.tar.gz", flipped],
      ["SHA256SUMS", () => ""],
    ]) {
      cpSync(release, copy, { recursive: true });
      writeFileSync(join(copy, name), change(readFileSync(join(copy, name))));
      await refuses(copy, [], {}, "does not match SHA256SUMS");
    }
    await refuses(join(place.folder, "missing"), [], {}, "could not get");
    await refuses(release, ["--maxmemroy", "1gb"], {}, "maxmemroy");
    await refuses(release, ["--cluster-name", "a\nport 1"], {}, "line break");
    await refuses(release, [], { VLOT_CLUSTER_TOKEN: newToken().slice(0, -2) }, "mistyped");

    const script = readFileSync(join(release, "install.sh"));
    for (let length = 0; length < script.length - 1; length += length < script.length - 40 ? 97 : 1) {
      const stdin = script.subarray(0, length);
      Bun.spawnSync(["sh", "-s", "--", "--from", release], { stdin, env: { ...process.env, ROOT } });
    }
    expect(existsSync(ROOT)).toBeFalse();
  },
);

/** Offers the release as a code host does: the address of each file redirects to another server, with another name and a query. */
function redirectingServer(place) {
  const serve = (fetch) => {
    const server = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: ({ url }) => fetch(new URL(url)) });
    place.atEnd(() => server.stop(true));
    return `http://127.0.0.1:${server.port}`;
  };
  const assets = serve(({ searchParams }) => new Response(Bun.file(join(release, searchParams.get("name")))));
  const host = serve(({ pathname }) =>
    Response.redirect(`${assets}/asset?signed=1&name=${pathname.split("/").at(-1)}`),
  );
  return `${host}/owner/vlot/releases/download/v1`;
}

long(scenario)(
  "install.sh follows redirects, writes options and secrets as they are, and keeps them later",
  async (place) => {
    expect(await built()).toBe(0);
    const ROOT = rootFor(place, "a machine");
    const [port] = freePorts(1);
    const password = String.raw`a "b" \n #$HOME 'c'`;
    const unixsocket = join(place.folder, String.raw`a "b" \n #$HOME`);
    const flags = [`--port=${port}`, "--bind", "127.0.0.1", "--init", "--unixsocket", unixsocket];
    const env = { ROOT, VLOT_REQUIREPASS: password, no_proxy: "*" };
    const first = await install(place, redirectingServer(place), flags, env);
    expect(first).toMatchObject({ status: 0, errors: "" });
    const notices = readFileSync(join(ROOT, "usr/local/lib/vlot/LICENSES"), "utf8");
    expect(notices).toBe(readFileSync(join(release, "LICENSES"), "utf8"));
    expect(notices).toMatch(/JavaScriptCore[^]*LGPL[^]*BoringSSL[^]*build\.ts[^]*msgpackr/);
    const client = await place.connect(port, { password });
    await until("a write", async () => (await client.ask("SET", "k", "v")) === "OK");
    expect(await client.ask("CONFIG", "GET", "unixsocket")).toEqual(["unixsocket", unixsocket]);
    const files = ["etc/vlot/vlot.conf", "etc/vlot/requirepass"].map((path) => join(ROOT, path));
    expect(files.map((path) => statSync(path).mode & 0o777)).toEqual([0o640, 0o600]);

    const texts = () => files.map((path) => readFileSync(path, "utf8"));
    const inode = () => statSync(join(ROOT, "usr/local/bin/vlot")).ino;
    const [textsBefore, inodeBefore] = [texts(), inode()];
    const second = await install(place, release, ["--port", "1"], { ROOT, VLOT_REQUIREPASS: "other" });
    expect(second).toMatchObject({ status: 0, output: expect.stringContaining("vlot restart") });
    expect([texts(), inode() === inodeBefore, await client.ask("GET", "k")]).toEqual([
      textsBefore,
      false,
      "v",
    ]);
  },
);

/** Runs a block of a page on `machine`, with other values for its examples. */
function runBlock(machine, ROOT, [page, where], replacements) {
  const { blocks } = readPages().find(({ path }) => path === page);
  let script = blocks.find(({ lines }) => lines[0].endsWith(where)).lines.join("\n");
  for (const [example, value] of Object.entries(replacements)) script = script.replace(example, value);
  return machine.run(["sh", "-ec", script], { ROOT, no_proxy: "*" });
}

longest(lanScenario)(
  "three machines and a gateway form an encrypted cluster with one command each",
  async (place) => {
    expect(await built()).toBe(0);
    const { machines } = await Lan.make(place, 4);
    const [nodes, application] = [machines.slice(0, 3), machines[3]];
    const serve = `Bun.serve({ hostname: "${application.host}", port: 80, fetch: ({ url }) =>
    new Response(Bun.file(${JSON.stringify(release)} + new URL(url).pathname)) }); console.log("ready")`;
    const web = place.adopt(Bun.spawn([...application.net.prefix, process.execPath, "-e", serve]));
    await web.stdout.getReader().read();
    const hosts = nodes.map(({ host }) => host).join();
    const common = { "https://files.example/vlot": `http://${application.host}` };
    const roots = machines.map(({ name }) => rootFor(place, name));

    const forNodes = { ...common, "vlot_cluster_...": newToken(), "m1,m2,m3": hosts };
    for (const [at, machine] of nodes.entries()) {
      const result = await runBlock(
        machine,
        roots[at],
        ["docs/reference/deployment.md", "on m1, m2 and m3"],
        forNodes,
      );
      expect(result).toMatchObject({ status: 0, errors: "" });
    }
    const vlot = (...args) =>
      nodes[0].run([join(roots[0], "usr/local/bin/vlot"), ...args], {
        VLOT_CLUSTER_TOKEN_FILE: join(roots[0], "etc/vlot/cluster-token"),
      });
    expect(await vlot("wait", "--leader", "--timeout", "60")).toMatchObject({ status: 0 });
    await until(
      "two followers",
      async () => (await vlot("status")).output.match(/ follower /g)?.length === 2,
    );
    expect((await vlot("cli", "127.0.0.1", "INFO", "server")).output).toContain("cluster_token_required:yes");

    const token = (await vlot("token", "--gateway", "127.0.0.1")).output.trim();
    const forGateway = { ...common, "vlot_gateway_...": token, "10.0.0.1,10.0.0.2,10.0.0.3": hosts };
    const page = ["docs/reference/gateway.md", "on the application's machine"];
    expect(await runBlock(application, roots[3], page, forGateway)).toMatchObject({ status: 0, errors: "" });
    await until("a write through the gateway", async () => {
      const { output } = await application.vlot(["cli", "127.0.0.1", "SET", "k", "v"], {
        VLOT_REQUIREPASS: "secret",
      });
      return output === "OK\n";
    });
  },
);

longest(systemdScenario)(
  "under systemd, vlot restart runs a replaced executable, and a node can run no other",
  async (place) => {
    expect(await built()).toBe(0);
    const { machines } = await Lan.make(place, 3);
    const shells = await Promise.all(machines.map((machine) => bootSystemd(place, machine, release)));
    const onAll = (script) => Promise.all(shells.map((shell) => shell(script)));
    const [m1, m2, m3] = shells;
    const [token, peers] = [newToken(), machines.map(({ host }) => host).join()];
    const script = `VLOT_CLUSTER_TOKEN=${token} VLOT_REQUIREPASS=secret sh /mnt/install.sh --from /mnt --bootstrap-expect 3 --join ${peers}`;
    const dpkg = "dpkg --install /mnt/*.deb";
    const options = `cluster-token ${token}\nrequirepass secret\nbootstrap-expect 3\njoin ${peers}`;
    await Promise.all([
      m1(script),
      m2(script),
      m3(`${dpkg}; echo "${options}" >>/etc/vlot/vlot.conf; systemctl start vlot`),
    ]);
    await until("two followers", async () => (await m1("vlot status")).match(/ follower /g)?.length === 2);
    expect(await m1("vlot cli 127.0.0.1 SET key value")).toBe("OK\n");

    const pid = "$(systemctl show --value --property MainPID vlot)";
    const pids = await onAll(`echo ${pid}`);
    for (let upgrade = 0; upgrade < 2; upgrade++) {
      await Promise.all([m1(script), m2(script), m3(dpkg)]);
      for (const path of await onAll(`readlink /proc/${pid}/exe`)) expect(path).toContain("(deleted)");
      expect(await m1("vlot restart --timeout 1h")).toContain("Restarted 3 nodes");
      expect(await onAll(`readlink /proc/${pid}/exe`)).toEqual(
        ["/usr/local", "/usr/local", "/usr"].map((prefix) => `${prefix}/lib/vlot/bin/vlot\n`),
      );
    }
    expect(await onAll(`systemctl is-active --quiet vlot; echo ${pid}`)).toEqual(pids);
    expect(await m2("vlot cli 127.0.0.1 GET key")).toBe("value\n");
    for (const [shell, program] of [
      [m1, "/usr/local/bin/true"],
      [m3, "/usr/bin/true"],
    ]) {
      await shell("cp /usr/bin/true /usr/local/bin");
      await expect(shell(`nsenter --mount --target ${pid} ${program}`)).rejects.toThrow("Permission denied");
    }
  },
);

if (hasCommit(releasedCommits.level17))
  longest(systemdScenario)(
    "under systemd, an installation of 0.17 is upgraded, and gets a token and a gateway",
    async (place) => {
      expect(await built()).toBe(0);
      const shared = join(place.folder, "shared");
      cpSync(release, shared, { recursive: true });
      cpSync(executableOf(releasedCommits.level17), join(shared, "vlot-0.17"));
      const archive = [
        "git",
        "archive",
        "-o",
        join(shared, "old.tar"),
        `${releasedCommits.level17}:docs/deploy`,
      ];
      expect(Bun.spawnSync(archive, { cwd: root }).success).toBeTrue();
      const { machines } = await Lan.make(place, 1);
      const shell = await bootSystemd(place, machines[0], shared);
      await shell(`cd /tmp; tar xf /mnt/old.tar; sh install.sh /mnt/vlot-0.17
    echo init yes >>/etc/vlot/vlot.conf; systemctl start vlot`);
      await shell("vlot wait 127.0.0.1 --leader --timeout 600");

      await shell("sh /mnt/install.sh --from /mnt; vlot cli 127.0.0.1 SET key value; systemctl restart vlot");
      const token = newToken();
      await shell(`sh /mnt/install.sh --from /mnt; echo cluster-token ${token} >>/etc/vlot/vlot.conf`);
      expect(await shell("vlot restart --force --timeout 1h")).toContain("Restarted 1 node");
      await shell(`VLOT_GATEWAY_TOKEN=$(vlot token --gateway 127.0.0.1 --token ${token}) \\
    sh /mnt/install.sh --from /mnt --role gateway --port 6380 --join 127.0.0.1`);
      await until("a read", async () => (await shell("vlot cli 127.0.0.1:6380 GET key")) === "value\n");
      await shell("sh /mnt/install.sh --from /mnt --purge");
      expect(await shell("find /usr/local/bin /usr/local/lib -maxdepth 1 -name 'vlot*'")).toBe("");
    },
  );

if (hasCommit(releasedCommits.level18))
  longest(systemdScenario)(
    "under systemd, a gateway keeps a new token and the members, and 0.18 starts with its files",
    async (place) => {
      expect(await built()).toBe(0);
      const shared = join(place.folder, "shared");
      cpSync(release, shared, { recursive: true });
      cpSync(executableOf(releasedCommits.level18), join(shared, "vlot-0.18"));
      const { machines } = await Lan.make(place, 2);
      const [node, app] = await Promise.all(machines.map((machine) => bootSystemd(place, machine, shared)));
      const [script, cli] = ["sh /mnt/install.sh --from /mnt", "vlot cli redis://:secret@127.0.0.1"];
      await node(`VLOT_REQUIREPASS=secret VLOT_CLUSTER_PASSWORD=links ${script} --init; ${cli} SET key value
      ${cli} ACL SETUSER gateway on '>own' +raft.gateway`);
      await app(
        `VLOT_GATEWAY_PASSWORD=own ${script} --role gateway --gateway-user gateway --join ${machines[0].host}`,
      );
      const serves = () => until("a read", async () => (await app(`${cli} GET key`)) === "value\n");
      await serves();
      await until("the members", () => app(`grep shardId /var/lib/vlot-gateway/gateway-members`));

      const token = newToken();
      await node(`${cli} CONFIG SET cluster-token ${token}`);
      const ofGateway = (await node(`vlot token --gateway 127.0.0.1 --token ${token}`)).trim();
      await app(`${cli} CONFIG SET gateway-token ${ofGateway}; ${cli} CONFIG REWRITE`);
      expect(await app("stat -c %a /etc/vlot/gateway.conf")).toBe("600\n");
      await node(`${cli} CONFIG SET cluster-password ''; ${cli} ACL DELUSER gateway`);
      await app("systemctl restart vlot-gateway");
      await serves();
      await app("cp -f /mnt/vlot-0.18 /usr/local/lib/vlot/bin/vlot; systemctl restart vlot-gateway");
      await serves();
      await app(`${script} --purge; [ ! -e /var/lib/vlot-gateway ]`);
    },
  );
