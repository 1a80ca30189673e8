// Runs the commands of docs/guide on machines of its own, from a release, and compares what they print. ../docs.test.ts runs try.md.

import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readPages, root } from "../../docs/pages.ts";
import { type ChartValues, helmPath, renderChart, statefulSetIn } from "../../support/helm.ts";
import { lanScenario } from "../../support/lan.ts";
import { long, longest } from "../../support/long-tests.ts";
import { minioPath } from "../../support/s3-server.ts";
import type { Place } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { guideSections, Reader } from "./reader.ts";
import { sharedExecutable, Site } from "./site.ts";

/** A section of the guide, or what happens between two. */
type Step = string | ((site: Site, reader: Reader, place: Place) => Promise<unknown>);

interface Story {
  readonly title: string;
  readonly steps: readonly Step[];
  /** The path of another program that it needs; null if that is missing. */
  readonly needs?: string | null;
  readonly isLongest?: true;
}

const secretSteps: readonly Step[] = [
  "connect#set-up-a-gateway",
  on(["m1"], "vlot cli m1 MSET a 1 b 2"),
  "secrets#change-a-password",
  expectNewPasswords,
  on(["m2", "m3"], "rm /etc/vlot/cluster-token"),
  "secrets#a-lost-token",
  "secrets#replace-a-gateways-token",
  expectNewPasswords,
  on(["m1"], "cp /etc/vlot/cluster-token leaked"),
  "secrets#a-leaked-token",
  on(["m1"], "vlot cli m2 --token-file leaked PING 2>&1 | grep 'another cluster-token'"),
  on(["app"], "systemctl restart vlot-gateway && grep 10.1.0.3 /var/lib/vlot-gateway/gateway-members"),
  expectNewPasswords,
];

const stories: readonly Story[] = [
  {
    title: "a cluster takes over from a Redis, has faults, and grows",
    needs: Bun.which("redis-server"),
    steps: [
      "three-machines#start-the-cluster",
      "connect#set-up-a-gateway",
      startOldRedis,
      "move-from-redis#copy-and-switch",
      "move-from-redis#undo",
      "sizing#measure-your-data",
      "sizing#when-the-data-outgrow-the-machines",
      "monitoring#ask-the-cluster",
      on(["m1"], "vlot cli m1 FLUSHALL"),
      "backups#without-an-archive",
      on(["m2", "m3"], "systemctl stop vlot"),
      "troubleshooting#commands-wait-or-get-loading",
      async (site) => (await site.machine("m3")).powerOff(),
      "grow#replace-a-dead-machine",
      "grow#add-machines",
      "grow#add-shards",
      on(["app"], "[ $(vlot cli redis://shop:shop-secret@127.0.0.1 DBSIZE) = 10001 ]"),
    ],
  },
  {
    title: "a cluster is archived, upgraded and restored",
    needs: minioPath,
    steps: [
      startObjectStore,
      "three-machines#start-the-cluster",
      "connect#set-up-a-gateway",
      "backups#turn-on-the-archive",
      on(["m1"], "vlot cli m1 FLUSHALL"),
      "backups#undo-a-flushall",
      "backups#take-a-backup",
      "upgrade#upgrade-the-cluster",
      "upgrade#change-an-option",
      "monitoring#turn-on-the-console-and-the-metrics",
      "upgrade#restart-by-hand",
      "backups#restore-a-lost-cluster",
      (site) =>
        untilRuns(site, "app", "[ $(vlot cli redis://:secret@127.0.0.1 HGET order:1 item) = kettle ]"),
      ...lossOfTwoMachines(1, 1),
    ],
  },
  {
    title: "a cluster with two shards is flushed, restored and recovered",
    needs: minioPath,
    isLongest: true,
    steps: [
      startObjectStore,
      startTwoShards,
      "connect#set-up-a-gateway",
      on(["m1"], "vlot cli m1 MSET $(seq 2000) && vlot cli m1 FLUSHALL"),
      "backups#without-an-archive",
      "backups#turn-on-the-archive",
      (site) => untilRuns(site, "m1", "[ $(vlot archive list | grep -c 'restorable from') = 2 ]"),
      on(["m1"], "vlot cli m1 FLUSHALL"),
      (site) => untilRuns(site, "m1", "vlot restore --dry-run | grep ' 0 keys'"),
      "backups#undo-a-flushall",
      (site) => untilRuns(site, "m1", "vlot restore --dry-run | grep ' 1001 keys'"),
      "backups#restore-a-lost-cluster",
      ...lossOfTwoMachines(2, 1001),
    ],
  },
  {
    title: "machines from cloud-init form a cluster, and their disks fill",
    isLongest: true,
    steps: [
      on(["m1", "m2", "m3"], "mkdir /var/lib/vlot && mount -t tmpfs -o size=48m tmpfs /var/lib/vlot"),
      runUserData,
      "three-machines#with-cloud-init",
      fillDisks,
      "troubleshooting#writes-get-misconf-the-disk-is-full",
    ],
  },
  {
    title: "a single machine grows to three, and is replaced",
    isLongest: true,
    needs: minioPath,
    steps: growthSteps(1),
  },
  {
    title: "a single machine with two shards grows to three, and is replaced",
    needs: minioPath,
    isLongest: true,
    steps: growthSteps(2),
  },
  {
    title: "a single machine is uninstalled, and becomes one of two beside a witness",
    steps: ["install#a-single-machine", "install#uninstall", "two-machines#start-the-cluster"],
  },
  {
    title: "passwords and tokens are replaced",
    isLongest: true,
    steps: ["three-machines#start-the-cluster", ...secretSteps],
  },
  {
    title: "passwords and tokens of two shards are replaced",
    isLongest: true,
    steps: [startTwoShards, ...secretSteps],
  },
];

test("the stories have every section of the guide that has commands", () => {
  const followed = stories.flatMap(({ steps }) => steps.filter((step) => typeof step === "string"));
  expect(new Set(followed)).toEqual(new Set(guideSections.keys()));
});

for (const { title, steps, needs, isLongest } of stories) {
  (isLongest ? longest : long)(needs === null ? leaveOut : lanScenario)(
    `the guide: ${title}`,
    async (place: Place) => {
      const site = await Site.make(place);
      const reader = new Reader(place, site);
      reader.values.set("vlot_cluster_...", newToken()).set("linux-x64", `linux-${process.arch}`);
      await serveRelease(site);
      for (const step of steps)
        await (typeof step === "string" ? reader.follow(step) : step(site, reader, place));
    },
  );
}

long(test.skipIf(helmPath === null))("the guide: the chart takes its values", () => {
  const values = Bun.YAML.parse(blockOf("kubernetes", "# In a checkout: values.yaml")) as ChartValues;
  const [{ env }] = statefulSetIn(renderChart(values)).spec.template.spec.containers;
  expect(env).toContainEqual({ name: "VLOT_MAXMEMORY", value: String(2 * 2 ** 30) });
});

/** At the end, all machines have copied their options, and the gateway's `join` names none that runs. */
function growthSteps(shardCount: number): readonly Step[] {
  const archive =
    "VLOT_ARCHIVE_URL=s3://backups/vlot VLOT_ARCHIVE_ENDPOINT=http://s3.example:9000 VLOT_ARCHIVE_KEY_FILE=key";
  const login = "AWS_ACCESS_KEY_ID=your-key-id AWS_SECRET_ACCESS_KEY=your-secret-key";
  const shards =
    shardCount === 1 ? "" : `VLOT_PROCESSES=${shardCount} VLOT_INIT=yes VLOT_CLUSTER_TOKEN=${newToken()}`;
  const variables = `VLOT_REQUIREPASS=secret ${shards} VLOT_METRICS_PORT=9121 ${archive} ${login}`;
  const followers = (site: Site): Promise<unknown> =>
    untilRuns(site, "m1", `[ $(vlot status | grep -c ' follower ') = ${2 * shardCount} ]`);
  const cli = "vlot cli redis://:secret@127.0.0.1";
  return [
    startObjectStore,
    on(["m1"], "openssl rand -hex 32 >key"),
    async (_, reader) => reader.values.set("VLOT_REQUIREPASS=secret", variables),
    "install#a-single-machine",
    on(["m1"], "vlot wait --slots && vlot cli 127.0.0.1 MSET a 1 b 2"),
    "grow#from-one-machine-to-three",
    followers,
    async (_, reader) => reader.values.set("--join m1,m2,m3", "--join m3"),
    "connect#set-up-a-gateway",
    async (site) => (await site.machine("m3")).powerOff(),
    "grow#replace-a-dead-machine",
    followers,
    (site) =>
      untilRuns(site, "m4", "vlot doctor | grep 'No problems found' && curl -fs http://m4:9121/readyz"),
    async (site) => (await site.machine("m1")).powerOff(),
    on(["app"], "systemctl restart vlot-gateway"),
    (site) => untilRuns(site, "app", `[ "$(${cli} MGET a b | xargs)" = "1 2" ] && ${cli} SET last write`),
    (site) => untilRuns(site, "m4", "vlot log --key last | grep write"),
  ];
}

function blockOf(page: string, firstLine: string): string {
  const { blocks } = readPages().find(({ path }) => path === `docs/guide/${page}.md`)!;
  return blocks.find(({ lines }) => lines[0] === firstLine)!.lines.join("\n");
}

function leaveOut(title: string): void {
  console.log(`LEFT OUT, it needs redis-server or MINIO_SERVER: ${title}`);
}

let release: string | null = null;
afterAll(() => release === null || rmSync(release, { recursive: true }));

/** The release's executable is a script that starts the real one, which saves seconds for each machine. release.test.ts installs a whole one. */
async function serveRelease(site: Site): Promise<void> {
  if (release === null) {
    release = mkdtempSync(join(tmpdir(), "vlot-release-"));
    const program = join(release, "program");
    writeFileSync(program, `#!/bin/sh\nexec ${sharedExecutable} "$@"\n`, { mode: 0o755 });
    const flags = ["--release", "--target", `linux-${process.arch}`, "--program", program];
    const command = [process.execPath, join(root, "build.ts"), ...flags, "--level", "0"];
    const build = Bun.spawn([...command, "--output", join(release, "vlot")], { stdout: "ignore" });
    expect(await build.exited).toBe(0);
  }
  const serve = `Bun.serve({ port: 80, fetch: ({ url }) => new Response(Bun.file("${release}" + new URL(url).pathname)) })`;
  (await site.machine("files")).start(`${process.execPath} -e '${serve}'`);
  await untilRuns(site, "files", "curl -fsS http://files.example/vlot/SHA256SUMS");
}

function on(names: readonly string[], line: string): (site: Site) => Promise<unknown> {
  return (site) => Promise.all(names.map(async (name) => (await site.machine(name)).run(line)));
}

function untilRuns(site: Site, name: string, line: string): Promise<unknown> {
  return until(line, () => on([name], line)(site));
}

async function startTwoShards(site: Site, reader: Reader): Promise<void> {
  const secrets =
    "export RELEASE=https://files.example/vlot VLOT_CLUSTER_TOKEN=vlot_cluster_... VLOT_REQUIREPASS=secret";
  const install =
    "curl -fsSL $RELEASE/install.sh | sh -s -- --from $RELEASE --bootstrap-expect 3 --join m1,m2,m3 --processes 2";
  await on(["m1", "m2", "m3"], reader.typed(`${secrets}; ${install}`))(site);
  await untilRuns(site, "m1", "vlot wait --slots");
}

function lossOfTwoMachines(shardCount: number, keyCount: number): readonly Step[] {
  const serves = async (site: Site): Promise<void> => {
    await untilRuns(site, "m1", `[ $(vlot status | grep -c ' follower ') = ${2 * shardCount} ]`);
    await untilRuns(site, "app", `[ $(vlot cli redis://:secret@127.0.0.1 DBSIZE) = ${keyCount} ]`);
  };
  return [
    serves,
    (site) => untilRuns(site, "m1", "vlot log 2>&1 | grep 'Using that of this machine'"),
    (site) => Promise.all(["m2", "m3"].map(async (name) => (await site.machine(name)).powerOff())),
    "troubleshooting#two-of-three-machines-are-lost",
    serves,
    // This machine has only copied the settings of the archive.
    (site) => untilRuns(site, "m4", `vlot restore --dry-run | grep ' ${keyCount} key'`),
  ];
}

async function expectNewPasswords(site: Site): Promise<void> {
  for (const host of ["127.0.0.1", "m3"])
    for (const [user, old] of [
      ["shop", "shop-secret"],
      ["default", "secret"],
    ]) {
      await untilRuns(site, "app", `[ "$(vlot cli redis://${user}:new-${old}@${host} EXISTS a b)" = 2 ]`);
      await on(["app"], `vlot cli redis://${user}:${old}@${host} PING 2>&1 | grep WRONGPASS`)(site);
    }
}

async function startOldRedis(site: Site): Promise<void> {
  const options = "--requirepass old-secret --save '' --repl-diskless-sync-delay 0";
  (await site.machine("old")).start(`${Bun.which("redis-server")} ${options}`);
  const script = "for n = 1, 10000 do redis.call('HSET', 'order:' .. n, 'item', 'kettle') end";
  await untilRuns(site, "m1", `vlot cli redis://:old-secret@old --token '' EVAL "${script}" 0`);
}

async function startObjectStore(site: Site, reader: Reader, place: Place): Promise<void> {
  const directory = join(place.folder, "objects");
  mkdirSync(join(directory, "backups"), { recursive: true });
  const login = "MINIO_ROOT_USER=your-key-id MINIO_ROOT_PASSWORD=your-secret-key";
  const settings = "MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MINIO_CI_CD=on";
  (await site.machine("files")).start(`${login} ${settings} ${minioPath} server --quiet ${directory}`);
  reader.values.set("s3.example", "s3.example:9000");
  await untilRuns(site, "files", "curl -fsS http://s3.example:9000/minio/health/ready");
}

/** Runs the commands of the user data as cloud-init does, in one script. */
async function runUserData(site: Site, reader: Reader): Promise<void> {
  const { runcmd } = Bun.YAML.parse(blockOf("three-machines", "#cloud-config")) as { runcmd: string[] };
  await on(["m1", "m2", "m3"], reader.typed(runcmd.join("\n")))(site);
}

async function fillDisks(site: Site): Promise<void> {
  const push = "head -c 500000 /dev/urandom | vlot cli m1 -x RPUSH old-reports";
  const output = await (await site.machine("m1")).run(`while ${push}; do :; done`);
  expect(output).toContain("MISCONF");
}
