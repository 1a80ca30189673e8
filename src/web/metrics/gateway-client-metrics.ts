// What gateways have reported to this node about their clients, as metrics. The names are not those of a gateway's own page, so a query
// for them counts nothing twice where gateways are scraped too.

import { gatewayLinksIn } from "../../health/gateway-view.ts";
import { type InfoSections, partsOf } from "../../health/info-fields.ts";
import type { MetricText } from "./metric-text.ts";
import { linesOf, part } from "./redis-metrics.ts";

/** `info` has the sections gateways and gateway_clients. */
export function addGatewayClientMetrics(text: MetricText, info: InfoSections): void {
  const fields = info.section("gateway_clients");
  const links = gatewayLinksIn(info.section("Gateways")) ?? [];
  const gateways = links.flatMap(({ address, clients, id, load }) =>
    load === null ? [] : { labels: { gateway: address, id }, clients, load },
  );
  const clients = gateways.reduce((sum, gateway) => sum + gateway.clients, 0);
  text.single(
    "vlot_gateways_connected_clients",
    "Clients of the gateways that report to this node.",
    clients,
  );
  text.fields(
    "vlot_gateways_",
    [
      ["connections_received_total", "Connections that gateways have accepted."],
      ["rejected_connections_total", "Connections that gateways have refused, as for maxclients."],
      ["commands_processed_total", "Commands of their clients, without those that a node counts itself."],
    ],
    (field) => Number(fields.get(`gateways_${field}`) ?? 0),
  );
  const commands = linesOf(info, "gateway_clients", "cmd", "gateways_cmdstat_");
  text.each(commands, "vlot_gateways_commands_total", "The same, by command.", part("calls"));
  const timeHelp = "Time that nodes have spent executing the command for them.";
  text.each(commands, "vlot_gateways_commands_duration_seconds_total", timeHelp, part("usec", 1e6));
  const errorHelp = "Error replies to their clients by code, without those that a node counts itself.";
  const errors = linesOf(info, "gateway_clients", "err", "gateways_errorstat_");
  text.each(errors, "vlot_gateways_errors_total", errorHelp, part("count"));
  addLatency(
    text,
    fields.get("gateways_latency_buckets") ?? "",
    Number(fields.get("gateways_latency_usec") ?? 0),
  );
  text.each(gateways, "vlot_gateways_each_clients", "Clients of one gateway.", (each) => each.clients);
  const commandsHelp = "Commands of one gateway's clients, since its link to this node opened.";
  text.each(gateways, "vlot_gateways_each_commands_total", commandsHelp, ({ load }) => load.commands);
  const errorsHelp = "All errors of one gateway's clients, since its link to this node opened.";
  text.each(gateways, "vlot_gateways_each_errors_total", errorsHelp, ({ load }) => load.errors);
}

function addLatency(text: MetricText, buckets: string, sumMicros: number): void {
  const name = "vlot_gateways_latency_seconds";
  const counts = partsOf(buckets);
  text.begin(name, "Time from a command's arrival at its gateway until its reply leaves.", "histogram");
  for (const [micros, count] of buckets === "" ? [] : counts)
    text.sample(`${name}_bucket`, Number(count), {
      le: micros === "Infinity" ? "+Inf" : Number(micros) / 1e6,
    });
  text.sample(`${name}_sum`, sumMicros / 1e6);
  text.sample(`${name}_count`, Number(counts.get("Infinity") ?? 0));
}
