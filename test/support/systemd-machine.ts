// A real systemd as the first process of a machine of lan.ts. It has namespaces and a cgroup of its own, and its root is an overlay
// over this machine's, so nothing that it or an installation writes outlasts the test. It starts no unit by itself.

import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { lanScenario } from "./lan.ts";
import { until } from "./until.ts";

const systemd = "/lib/systemd/systemd";
const mounts = existsSync("/proc/mounts") ? readFileSync("/proc/mounts", "utf8") : "";
const [, cgroups] = /^\S+ (\S+) cgroup2 rw/m.exec(mounts) ?? [];

/** Its arguments are an empty folder, and the folder that the machine sees as /mnt. */
const boot = `
mount -t tmpfs none "$1"
cd "$1"
mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
cd root
mount -t proc proc proc
mount -o bind,ro proc/sys proc/sys
for folder in dev run tmp sys; do mount -t tmpfs -o mode=755 none $folder; done
chmod 1777 tmp
mkdir -p sys/fs/cgroup dev/pts dev/shm old
mount -t cgroup2 none sys/fs/cgroup
for device in null zero full random urandom tty; do cp -a /dev/$device dev; done
mount -t devpts -o newinstance none dev/pts
ln -s pts/ptmx dev/ptmx
mount -o bind,ro "$2" mnt
pivot_root . old
umount --lazy /old
rm -rf /etc/systemd/system/* /lib/systemd/system/*.wants /lib/systemd/system-generators /etc/fstab
for unit in sysinit.target basic.target; do printf '[Unit]\\nDefaultDependencies=no\\n' >/etc/systemd/system/$unit; done
for unit in systemd-tmpfiles-setup systemd-remount-fs; do ln -s /dev/null /etc/systemd/system/$unit.service; done
mkdir /etc/systemd/system/service.d
printf '[Service]\\nStandardOutput=append:/run/services.log\\n' >/etc/systemd/system/service.d/log.conf
exec setpriv --bounding-set=-sys_module,-sys_time,-sys_boot,-sys_rawio env -i container=test ${systemd} --unit=basic.target
`;

/** As `lanScenario`, where systemd is installed and cgroups can be made. */
export function systemdScenario(title, body) {
  if (existsSync(systemd) && cgroups !== undefined) lanScenario(title, body);
  else console.log(`LEFT OUT, it needs the package systemd and a writable cgroup2: ${title}`);
}

/** Returns what runs a shell script on the machine, and gives its output; that throws if the script fails. */
export async function bootSystemd(place, machine, sharedFolder) {
  const folder = join(place.folder, `${machine.name}-disk`);
  mkdirSync(folder);
  const cgroup = mkdtempSync(join(cgroups, "vlot-test-"));
  const unshare = "unshare --mount --pid --uts --ipc --cgroup --kill-child";
  const enter = `echo $$ >${cgroup}/cgroup.procs && exec ${unshare} sh -ec "$0" boot "$@"`;
  const child = Bun.spawn([...machine.net.prefix, "sh", "-c", enter, boot, folder, sharedFolder]);
  place.adopt(child);
  place.atEnd(async () => {
    child.kill("SIGKILL");
    await until("the machine's end", () =>
      readFileSync(join(cgroup, "cgroup.events"), "utf8").includes("populated 0"),
    );
    removeCgroup(cgroup);
  });
  const pid = await until("systemd", () => {
    const first = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8").trim();
    return first !== "" && readFileSync(`/proc/${first}/comm`, "utf8") === "systemd\n" && first;
  });
  const shell = async (script) => {
    const inside = [
      "nsenter",
      "--all",
      "--target",
      pid,
      "env",
      "-i",
      "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    ];
    const { status, output, errors } = await machine.run([...inside, "sh", "-ec", script]);
    if (status === 0) return output;
    const logs = await machine.run([
      ...inside,
      "sh",
      "-c",
      "systemctl status vlot; tail -n 40 /run/services.log /var/log/vlot/*",
    ]);
    throw new Error(`${machine.name}: ${script}\n${output}${errors}${logs.output}`);
  };
  await until("the boot", () => shell("systemctl is-active basic.target"));
  return shell;
}

function removeCgroup(path) {
  for (const entry of readdirSync(path, { withFileTypes: true }))
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  rmdirSync(path);
}
