// The latency that one client of redis-benchmark sees.

/** The median over so many requests of one command. */
export async function medianLatencyMs(
  port: number,
  args: readonly string[],
  requests: number,
): Promise<number> {
  const flags = ["-p", String(port), "-c", "1", "-n", String(Math.ceil(requests)), "--csv"];
  const output = await new Response(Bun.spawn(["redis-benchmark", ...flags, ...args]).stdout).text();
  // Each row ends with p50, p95, p99 and the maximum.
  return Number(output.trim().replaceAll('"', "").split(",").at(-4));
}
