// One run of redis-benchmark, and what it says. Its plain output is read: only there are the percentiles beyond 99.

export interface Load {
  /** As redis-benchmark names its tests: `set`, `get`, `incr` and so on; or `mixed`, which it does not have. */
  readonly test: string;
  readonly clients: number;
  readonly pipeline: number;
  readonly valueBytes: number;
  /** How many keys, or elements of the one collection, are drawn from. */
  readonly keys: number;
  /** The database with the keys; 0 without. */
  readonly db?: number;
  /** Clients go to the owner of each key's slot. */
  readonly isRouted?: boolean;
  /** The keys of SET and GET share it, and so a slot. */
  readonly tag?: string;
  /** Clients log in as this user, whose password is its name. */
  readonly user?: string;
  /** Sent in the place of the command of `test`. */
  readonly command?: readonly string[];
}

export interface LoadReport {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
}

/** The load got an error for an answer, or none. */
export class LoadFailed extends Error {
  override readonly name = "LoadFailed";
}

/** Puts `requests` on the server at `port`. Throws `LoadFailed`. */
export async function runLoad(port: number, load: Load, requests: number): Promise<LoadReport> {
  const { test, clients, pipeline, valueBytes, keys, db = 0, isRouted = false, tag, user } = load;
  const numbers = { p: port, c: clients, P: pipeline, d: valueBytes, r: keys, n: requests };
  const flags = Object.entries(numbers).flatMap(([flag, value]) => [`-${flag}`, String(value)]);
  const place = isRouted ? ["--cluster"] : ["--dbnum", String(db)];
  const command = tag === undefined ? (load.command ?? []) : commandOn(`{${tag}}:__rand_int__`, load);
  const login = user === undefined ? [] : ["--user", user, "-a", user];
  const tests = command.length === 0 ? ["-t", test] : [];
  const child = Bun.spawn(["redis-benchmark", ...tests, ...place, ...login, ...flags, ...command], {
    stdin: "ignore",
    stdout: "pipe",
    stderr: "pipe",
  });
  const [output, problems] = await Promise.all([
    new Response(child.stdout).text(),
    new Response(child.stderr).text(),
    child.exited,
  ]);
  const report = reportIn(output);
  if (report === null || child.exitCode !== 0 || /error/i.test(problems))
    throw new LoadFailed(`redis-benchmark -t ${test}: ${problems.trim() || output.trim().slice(-200)}`);
  return report;
}

function commandOn(key: string, { test, valueBytes }: Load): readonly string[] {
  return test === "set" ? ["SET", key, "x".repeat(valueBytes)] : ["GET", key];
}

/** What redis-benchmark printed about one test; null when it did not finish. */
export function reportIn(output: string): LoadReport | null {
  const perSecond = /throughput summary: ([\d.]+) requests per second/.exec(output)?.[1];
  // avg, min, p50, p95, p99, max, under their names.
  const latencies = /\n\s+avg\s+min\s+p50[^\n]*\n([^\n]+)/.exec(output)?.[1]?.trim().split(/\s+/);
  if (perSecond === undefined || latencies === undefined) return null;
  const distribution = output.slice(output.indexOf("Latency by percentile distribution"));
  const steps = [...distribution.matchAll(/^([\d.]+)% <= ([\d.]+) milliseconds/gm)];
  // The steps halve what is left: the first beyond 99.9 is 99.902.
  const p999 = steps.find(([, percent]) => Number(percent) >= 99.9)?.[2];
  return {
    perSecond: Number(perSecond),
    p50Ms: Number(latencies[2]),
    p99Ms: Number(latencies[4]),
    p999Ms: Number(p999 ?? Number.NaN),
  };
}
