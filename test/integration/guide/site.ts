// The machines that the guide names, on which its commands run unchanged and as root. Each has its own network, host name, processes,
// /etc, /usr/local and /var/lib. It takes what ../../support/lan.ts takes, and overlayfs.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { vlotExecutable } from "../../support/executable.ts";
import { Lan } from "../../support/lan.ts";
import type { Place } from "../../support/scenario.ts";

/** In the order of their addresses, from 10.1.0.1 on. `old` has a Redis, and `files` has the release and the object store. */
const names = ["m1", "m2", "m3", "m4", "m5", "m6", "app", "w1", "old", "files"];
const aliases = { "files.example": ["files"], "s3.example": ["files"], "vlot.internal": ["m1", "m2", "m3"] };

const path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Where each machine has the executable under test. */
export const sharedExecutable = "/run/executable/vlot";

/** The arguments are the host name, the machine's folder, the stand-in for systemctl, and the executable. Process 1 stays to reap daemons. */
const boot = `
hostname "$1"
cd "$2"
mount -t tmpfs tmpfs layers
cp "$3" layers/systemctl
for top in /etc /usr/local /var/lib; do
  mkdir -p "layers$top/upper" "layers$top/work"
  mount -t overlay overlay -o "lowerdir=$top,upperdir=layers$top/upper,workdir=layers$top/work" "$top"
done
rm -f /etc/hosts && cp hosts /etc/hosts
install -D layers/systemctl /usr/local/sbin/systemctl
mount --bind logs /var/log
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/systemd/system
install -D /dev/null ${sharedExecutable}
mount --bind "$4" ${sharedExecutable}
echo ready
while :; do sleep 1000 & wait; done`;

export class Site {
  readonly #place: Place;
  readonly #lan: Lan;
  readonly #machines = new Map<string, Promise<SiteMachine>>();

  private constructor(place: Place, lan: Lan) {
    this.#place = place;
    this.#lan = lan;
  }

  static async make(place: Place): Promise<Site> {
    return new Site(place, await Lan.make(place, names.length));
  }

  /** The machine boots when it is first used. */
  machine(name: string): Promise<SiteMachine> {
    if (!this.#machines.has(name)) this.#machines.set(name, this.#boot(name));
    return this.#machines.get(name)!;
  }

  async #boot(name: string): Promise<SiteMachine> {
    const folder = join(this.#place.folder, name);
    for (const part of ["layers", "logs", "home"]) mkdirSync(join(folder, part), { recursive: true });
    writeFileSync(join(folder, "hosts"), this.#hosts());
    const { net } = this.#lan.machines[names.indexOf(name)];
    const unshare = ["unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"];
    const args = [name, folder, join(import.meta.dir, "systemctl.sh"), vlotExecutable()];
    const child = Bun.spawn([...net.prefix, ...unshare, "sh", "-ec", boot, "boot", ...args], {
      env: { PATH: path },
      stderr: "pipe",
    });
    this.#place.adopt(child);
    // Without its own file systems, a command would change those of the real machine.
    if ((await child.stdout.getReader().read()).done)
      throw new Error(`the machine ${name} did not boot: ${await child.stderr.text()}`);
    const pid = Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8"));
    // Before the place stops its processes: process 1 cannot exit while a stopped nsenter has a child in the machine.
    this.#place.atEnd(async () => {
      if (child.exitCode === null && child.signalCode === null) process.kill(pid, "SIGKILL");
      await child.exited;
    });
    return new SiteMachine(this.#place, { name, pid, home: join(folder, "home"), net });
  }

  #hosts(): string {
    const entries = [...names.map((name) => [name, [name]] as const), ...Object.entries(aliases)];
    const lines = entries.flatMap(([alias, machines]) =>
      machines.map((name) => `${this.#lan.machines[names.indexOf(name)].host} ${alias}\n`),
    );
    return `127.0.0.1 localhost\n${lines.join("")}`;
  }
}

interface MachineFacts {
  readonly name: string;
  /** Of its process 1, as the test sees it. */
  readonly pid: number;
  readonly home: string;
  readonly net: { run(line: string): void };
}

export interface Running {
  /** Standard output and standard error so far. */
  output(): string;
  readonly exited: Promise<number>;
}

export class SiteMachine {
  readonly name: string;
  readonly #place: Place;
  readonly #facts: MachineFacts;
  #commandCount = 0;

  constructor(place: Place, facts: MachineFacts) {
    this.name = facts.name;
    this.#place = place;
    this.#facts = facts;
  }

  /** Starts a line in root's shell, which has the variables that earlier lines have exported. */
  start(line: string): Running {
    const { pid, home } = this.#facts;
    const outputPath = join(dirname(home), `output-${++this.#commandCount}`);
    writeFileSync(outputPath, "");
    const script = `exec >>"$1" 2>&1; cd; [ ! -e .env ] || . ./.env\n${line}\nstatus=$?; export -p >~/.env; exit $status`;
    const enter = ["nsenter", "--target", String(pid), "--net", "--mount", "--uts", "--pid"];
    const child = Bun.spawn([...enter, "sh", "-c", script, "sh", outputPath], {
      env: { PATH: path, HOME: home },
      stdin: "ignore",
    });
    return { output: () => readFileSync(outputPath, "utf8"), exited: this.#place.adopt(child).exited };
  }

  /** Returns the output. Throws if the line fails. */
  async run(line: string): Promise<string> {
    const running = this.start(line);
    if ((await running.exited) !== 0) throw new Error(`${this.name}: ${line}\n${running.output()}`);
    return running.output();
  }

  /** Forgets the exported variables. */
  logOut(): void {
    writeFileSync(join(this.#facts.home, ".env"), "");
  }

  powerOff(): void {
    this.#facts.net.run("ip link set eth0 down");
    process.kill(this.#facts.pid, "SIGKILL");
  }
}
