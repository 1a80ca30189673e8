// `vlot doctor`: what is wrong with a running cluster and its machines, the worst first, each with what to do.

import type { Environment } from "../base/environment.ts";
import { archiveLines, archiveSummary } from "../health/archive-view.ts";
import type { Finding, Severity } from "../health/finding.ts";
import { gatewayLines, gatewayViews } from "../health/gateway-view.ts";
import type { WholeView } from "../health/shards-poller.ts";
import { leaderText } from "../health/summaries.ts";
import { isEncrypting } from "./encryption.ts";
import { reachedCluster } from "./polled-cluster.ts";
import { tierLines } from "../health/tier-view.ts";
import { pause } from "./retries.ts";
import { printable } from "./terminal.ts";

/** The time between the two polls, over which the disks' latency is measured. */
const pollIntervalMs = 1000;

const marks: Readonly<Record<Severity, string>> = { down: "DOWN", risk: "RISK", hint: "HINT" };

/** Prints the findings; exit status 0 when writes work and nothing threatens them, 1 otherwise. */
export async function doctor(args: readonly string[], env: Environment): Promise<number> {
  const about =
    "Lists the cluster's problems, each with a remedy. Exits with status 1 if writes fail or are at risk.";
  const command = { name: "doctor", flags: { json: "--json" }, about, readsSettings: true };
  const watched = await reachedCluster(command, args, env);
  if (watched === null) return 0;
  const { watch, flags } = watched;
  await watch.poll();
  await pause(pollIntervalMs);
  const view = await watch.poll();
  const { cluster, shards, moves } = view;
  const told = shards.length === 1 ? cluster : { ...cluster, shards, moves };
  console.log(
    flags.has("json")
      ? JSON.stringify(
          { ...told, archive: archiveSummary(shards), gateways: gatewayViews(cluster.nodes) },
          null,
          2,
        )
      : reportOf(view),
  );
  return cluster.findings.every(({ severity }) => severity === "hint") ? 0 : 1;
}

function reportOf({ cluster: { nodes, findings }, shards }: WholeView): string {
  const answering = nodes.filter(({ problem }) => problem === null);
  const leaders = shards.flatMap((shard) => shard.nodes.find(({ role }) => role === "leader") ?? []);
  const leads =
    shards.length > 1
      ? `${leaders.length} of ${shards.length} shards have a leader`
      : leaderText(leaders[0], nodes);
  const head = `${answering.length} of ${nodes.length} nodes answer, ${leads}.`;
  const facts = [
    ...archiveLines(archiveSummary(shards)),
    ...[...tierLines(nodes), ...gatewayLines(gatewayViews(nodes))].map(printable),
  ];
  if (findings.length === 0) return [`${head} No problems found.`, ...facts].join("\n");
  const needsFlags = isEncrypting() && findings.some(({ command }) => /(^|\| )vlot /.test(command));
  const reminder = needsFlags
    ? ["Add your TLS flags and login to the vlot commands above, after the address."]
    : [];
  return [[head, ...facts].join("\n"), ...findings.map(paragraphOf), ...reminder].join("\n\n");
}

function paragraphOf({ severity, text, advice, command }: Finding): string {
  const lines = [`${marks[severity]}  ${text}`, `      ${advice}`];
  if (command !== "") lines.push(`      $ ${command}`);
  return lines.map(printable).join("\n");
}
