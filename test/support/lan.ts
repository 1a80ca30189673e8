// Machines of a test's own: network namespaces on one bridge, whose links can be cut or slowed. The namespaces have no names, and end with
// the test's processes. The test itself reaches the servers through Unix sockets. It takes root, and Debian's iproute2.

import { closeSync, openSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { vlotExecutable } from "./executable.ts";
import { scenario } from "./scenario.ts";
import { until } from "./until.ts";

const isPossible =
  ["ip", "tc", "unshare", "nsenter"].every((name) => Bun.which(name) !== null) &&
  Bun.spawnSync(["unshare", "--net", "ip", "link", "add", "probe", "type", "bridge"]).success;

/** As `scenario`, where network namespaces can be made. */
export function lanScenario(title, body) {
  if (isPossible) scenario(title, body);
  else console.log(`LEFT OUT, network namespaces need root and iproute2: ${title}`);
}

class Namespace {
  static async make(place) {
    const { pid } = place.adopt(Bun.spawn(["unshare", "--net", "sleep", "infinity"]));
    const own = readlinkSync("/proc/self/ns/net");
    await until("a new network namespace", () => readlinkSync(`/proc/${pid}/ns/net`) !== own);
    return new Namespace(pid);
  }

  constructor(pid) {
    this.pid = pid;
    this.prefix = ["nsenter", "--net", "--target", String(pid)];
    this.run("ip link set lo up");
  }

  run(line) {
    const { success, stderr } = Bun.spawnSync([...this.prefix, ...line.split(" ")]);
    if (!success) throw new Error(`${line}: ${stderr.toString()}`);
  }
}

export class Lan {
  /** The machines m1, m2, … have the addresses 10.1.0.1, 10.1.0.2, … on their card `eth0`. */
  static async make(place, count) {
    const lan = new Lan(await Namespace.make(place));
    for (let number = 1; number <= count; number++) {
      const machine = new Machine(place, await Namespace.make(place), number);
      lan.machines.push(machine);
      lan.addCard(machine, "eth0", machine.host);
    }
    return lan;
  }

  constructor(switchboard) {
    this.switchboard = switchboard;
    this.machines = [];
    switchboard.run("ip link add bridge type bridge");
    switchboard.run("ip link set bridge up");
  }

  addCard({ name, net }, card, host) {
    this.switchboard.run(`ip link add ${name}${card} type veth peer name ${card} netns ${net.pid}`);
    this.switchboard.run(`ip link set ${name}${card} master bridge up`);
    net.run(`ip address add ${host}/24 dev ${card}`);
    net.run(`ip link set ${card} up`);
  }

  /** Packets between the two are lost without a word. Returns what repairs that. */
  cut(one, other) {
    const ways = [
      [one, other],
      [other, one],
    ];
    for (const [from, to] of ways)
      from.net.run(`ip neighbour replace ${to.host} lladdr 02:00:00:00:00:00 nud permanent dev eth0`);
    return () => {
      for (const [from, to] of ways) from.net.run(`ip neighbour delete ${to.host} dev eth0`);
    };
  }

  /** Packets above 1,400 bytes between the two are lost without a word, as in a tunnel whose MTU is too small. Returns what repairs that. */
  dropLargePackets(one, other, { isOneWay = false } = {}) {
    const cards = [one, other].map(({ name }) => `${name}to${(name === one.name ? other : one).name}`);
    const [first, second] = cards;
    // A tunnel is a pair of cards of its own. It drops what is above the MTU of its far end.
    this.switchboard.run(`ip link add ${first}-br type bridge`);
    for (const [machine, peer, card] of [
      [one, other, first],
      [other, one, second],
    ]) {
      this.switchboard.run(
        `ip link add ${card} mtu 1400 type veth peer name ${card} mtu 1500 netns ${machine.net.pid}`,
      );
      this.switchboard.run(`ip link set ${card} master ${first}-br up`);
      // Segments that the card is left to cut would pass whole.
      machine.net.run(`ip link set ${card} gso_max_segs 1 up`);
      if (machine === one || !isOneWay)
        machine.net.run(`ip route add ${peer.host} dev ${card} src ${machine.host}`);
    }
    this.switchboard.run(`ip link set ${first}-br up`);
    return () => {
      for (const card of cards) this.switchboard.run(`ip link delete ${card}`);
      this.switchboard.run(`ip link delete ${first}-br`);
    };
  }

  /** Gives the card `eth0` another address, as DHCP may. */
  renumber(machine, host) {
    machine.net.run(`ip address delete ${machine.host}/24 dev eth0`);
    machine.net.run(`ip address add ${host}/24 dev eth0`);
    Object.assign(machine, { host, address: `${host}:6379` });
  }

  /** Limits the machine's line in both directions. */
  throttle({ name, net }, megabits) {
    const rule = `root tbf rate ${megabits}mbit burst 16kb latency 200ms`;
    net.run(`tc qdisc replace dev eth0 ${rule}`);
    this.switchboard.run(`tc qdisc replace dev ${name}eth0 ${rule}`);
  }
}

class Machine {
  constructor(place, net, number) {
    this.place = place;
    this.net = net;
    this.name = `m${number}`;
    this.host = `10.1.0.${number}`;
    this.address = `${this.host}:6379`;
  }

  /** What the card `eth0` has received. */
  get receivedBytes() {
    return Number(/eth0:\s*(\d+)/.exec(readFileSync(`/proc/${this.net.pid}/net/dev`, "utf8"))[1]);
  }

  /** Starts a server. It listens on port 6379 of `host`, unless `flags` say otherwise. */
  async serve(flags, { name = this.name, executable = vlotExecutable(), env = {} } = {}) {
    const [logPath, unixPath] = ["log", "sock"].map((ending) => join(this.place.folder, `${name}.${ending}`));
    const output = openSync(logPath, "a");
    const bind = flags.includes("--bind") ? [] : ["--bind", this.host];
    const child = Bun.spawn([...this.net.prefix, executable, ...bind, "--unixsocket", unixPath, ...flags], {
      cwd: this.place.folder,
      env: { ...process.env, ...env },
      stdin: "ignore",
      stdout: output,
      stderr: output,
    });
    closeSync(output);
    const server = {
      machine: this,
      child: this.place.adopt(child),
      log: () => readFileSync(logPath, "utf8"),
      connect: (options) => this.place.connect(0, { unixPath, ...options }),
    };
    await until(`${name} to listen`, () =>
      server.connect().then(
        (client) => client.close() ?? true,
        () => false,
      ),
    );
    return server;
  }

  /** Runs a command on this machine until it ends. */
  async run(command, env = {}) {
    const child = Bun.spawn([...this.net.prefix, ...command], {
      cwd: this.place.folder,
      env: { ...process.env, ...env },
      stdin: "ignore",
      stdout: "pipe",
      stderr: "pipe",
    });
    this.place.adopt(child);
    const [output, errors] = await Promise.all([child.stdout.text(), child.stderr.text()]);
    return { status: await child.exited, output, errors };
  }

  vlot(args, env) {
    return this.run([vlotExecutable(), ...args], env);
  }
}
