import { expect, test } from "bun:test";
import { systemMemoryReader } from "../../src/platform/linux/available-memory.ts";

const kilobyte = 1024;
const machine = {
  "/proc/meminfo": "MemTotal:  1000 kB\nMemFree:  10 kB\nMemAvailable:  600 kB\nSwapFree:  0 kB\n",
};
const withSwap = { "/proc/meminfo": machine["/proc/meminfo"].replace("SwapFree:  0", "SwapFree:  50") };
const version2 = {
  "/proc/self/mountinfo": "30 24 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n",
  "/proc/self/cgroup": "0::/a/b\n",
  "/sys/fs/cgroup/a/b/memory.max": "5000\n",
  "/sys/fs/cgroup/a/b/memory.current": "4900\n",
  "/sys/fs/cgroup/a/b/memory.stat": "anon 3000\nactive_file 700\ninactive_file 1100\nslab_reclaimable 100\n",
};

function memoryOf(...files) {
  const all = Object.assign({}, ...files);
  return systemMemoryReader((path) => all[path] ?? "")();
}

test("without a cgroup, what the kernel calls available counts, with free swap and the cache of ZFS", () => {
  expect(memoryOf(machine)).toEqual({ limitBytes: 1000 * kilobyte, availableBytes: 600 * kilobyte });
  expect(memoryOf(withSwap).availableBytes).toBe(650 * kilobyte);
  const zfs = { "/proc/spl/kstat/zfs/arcstats": "c_min    4    1024\nsize     4    5120\n" };
  expect(memoryOf(machine, zfs).availableBytes).toBe(604 * kilobyte);
  expect(memoryOf({})).toBeNull();
});

test("cgroup v2: the page cache is available, and the swap that the cgroup may use", () => {
  expect(memoryOf(machine, version2)).toEqual({ limitBytes: 5000, availableBytes: 2000 });
  const swap = {
    "/sys/fs/cgroup/a/b/memory.swap.max": "300\n",
    "/sys/fs/cgroup/a/b/memory.swap.current": "100\n",
  };
  expect(memoryOf(withSwap, version2, swap).availableBytes).toBe(2200);
});

test("cgroup v2: an ancestor that other processes have filled limits this one", () => {
  const parent = {
    "/sys/fs/cgroup/a/memory.max": "9000\n",
    "/sys/fs/cgroup/a/memory.current": "8500\n",
    "/sys/fs/cgroup/a/memory.stat": "anon 8500\n",
  };
  expect(memoryOf(machine, version2, parent)).toEqual({ limitBytes: 5000, availableBytes: 500 });
});

test("cgroup v1: anonymous and locked memory is used", () => {
  const version1 = {
    "/proc/self/mountinfo": "40 36 0:36 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n",
    "/proc/self/cgroup": "4:memory:/a\n",
    "/sys/fs/cgroup/memory/a/memory.limit_in_bytes": "5000\n",
    "/sys/fs/cgroup/memory/a/memory.stat":
      "total_cache 1500\ntotal_active_anon 1000\ntotal_inactive_anon 2000\ntotal_unevictable 400\n",
  };
  expect(memoryOf(machine, version1)).toEqual({ limitBytes: 5000, availableBytes: 1600 });
});
