// The queries of the dashboard for Grafana, as Prometheus reads them.

import { expect, test } from "bun:test";
import dashboard from "../../docs/deploy/vlot-dashboard.json";
import { promtool, promtoolPath } from "../support/promtool.ts";

test.skipIf(promtoolPath === null)("each picture of the dashboard asks what Prometheus understands", () => {
  const queries = dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));
  expect(queries.length).toBeGreaterThan(10);
  const rules = queries.map((expr, at) => ({ record: `query:${at}`, expr: expr.replaceAll("$job", "vlot") }));
  promtool(["check", "rules", "queries.yml"], {
    "queries.yml": JSON.stringify({ groups: [{ name: "all", rules }] }),
  });
});
