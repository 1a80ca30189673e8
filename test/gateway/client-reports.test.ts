// What a node makes of reports that no gateway of this version would send.

import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { ClientReports } from "../../src/gateway/service/client-reports.ts";
import { GatewayTotals } from "../../src/server/metrics/gateway-totals.ts";
import { VirtualClock } from "../peer/virtual-clock.ts";

const table = new CommandTable(allCommands);

test("malformed figures leave well-formed fields, and only so many", () => {
  const totals = new GatewayTotals(table);
  const reports = new ClientReports(new VirtualClock(), totals);
  reports.add([]);
  for (let at = 0; at < 1000; at++) reports.add(["1000", "calls", `new${at}`, "1", "errors", `E${at}`, "1"]);
  reports.add([
    ...[
      "x",
      "calls",
      "CLIENT|list",
      "2",
      "calls",
      "get",
      "-5",
      "calls",
      "get",
      "NaN",
      "errors",
      "a\r\nb:1",
      "1",
    ],
    ...["replies", "soon", "1", "connections", "__proto__", "1", "later", "", "1", "calls"],
  ]);
  const fields = new Map(totals.fields);
  expect(fields.size).toBeLessThan(140);
  expect(fields.get("gateways_commands_processed")).toBe(1002);
  expect(fields.get("gateways_cmdstat_other")).toBe("calls=1000,usec=0");
  expect(fields.get("gateways_cmdstat_client|list")).toBe("calls=2,usec=0");
  expect(fields.get("gateways_errorstat_other")).toBe("count=873");
  expect(`${[...fields].join()}${reports.text}`).toMatch(/^[\w|=,.]+$/);
});

test("a malformed sample gives lists of the right types and sizes, or none", () => {
  const reports = new ClientReports(new VirtualClock(), new GatewayTotals(table));
  const sampleOf = (json) => {
    const answers = [];
    reports.sample((activity) => answers.push(activity));
    reports.sampled(json);
    return answers[0];
  };
  for (const json of ["", "null", "[]", '{"ms":"1"}']) expect(sampleOf(json)).toBeNull();
  const keys = Array.from({ length: 50 }, () => ({ key: `\u0122${"k".repeat(999)}`, commands: -1, name: 7 }));
  const activity = sampleOf(JSON.stringify({ ms: 1000, keys, clients: [null], slowCommands: 3 }));
  expect(activity.keys).toHaveLength(20);
  expect(activity.keys[0]).toMatchObject({ key: `?${"k".repeat(339)}`, commands: 0, name: "" });
  expect(activity.clients).toEqual([{ address: "", name: "", user: "", commands: 0, micros: 0, bytes: 0 }]);
  expect(activity.slowCommands).toEqual([]);
});
