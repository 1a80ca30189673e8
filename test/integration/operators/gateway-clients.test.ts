// The guide's set-up: all applications use gateways, and only the nodes are monitored. What the metrics, `vlot top` and the console show.

import { expect } from "bun:test";
import alerts from "../../../docs/deploy/vlot-alerts.yml" with { type: "text" };
import dashboard from "../../../docs/deploy/vlot-dashboard.json";
import { chromiumPath, openPage } from "../../support/browser.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { long } from "../../support/long-tests.ts";
import { promtool, promtoolPath } from "../../support/promtool.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

/** A browser and a terminal must show these as they are. */
const hotKey = '<img src="/icon.svg" onerror="document.title = 1">\u001b[2J';
const busyName = "<b>worker</b>";
const slowScript = "for i = 1, 3e7 do end return '<i>'";

async function setUp(place) {
  const ports = freePorts(3);
  const envOf = (name) => ({ VLOT_METRICS_PORT: String(ports[Number(name.slice(1)) - 1]) });
  const cluster = await Cluster.form(place, 3, { envOf });
  const gateways = await Promise.all([
    startGateway(place, cluster.nodes),
    startGateway(place, cluster.nodes),
  ]);
  return { cluster, gateways, urls: ports.map((port) => `http://127.0.0.1:${port}`) };
}

long(scenario)("the nodes' metrics count the clients of gateways, each command once", async (place) => {
  const { gateways, urls } = await setUp(place);
  await Promise.all(
    Array.from({ length: 30 }, async (_, at) => {
      const client = await gateways[at % 2].connect();
      await client.askAll(Array.from({ length: 200 }, () => ["SET", `key:${at}`, "text"]));
      await client.askAll(Array.from({ length: 10 }, () => ["INCR", `key:${at}`]));
    }),
  );
  let pages = [];
  const sumOf = (name) =>
    [...pages.join("").matchAll(new RegExp(`^${name}(?:\\{.*\\})? (.*)$`, "gm"))].reduce(
      (sum, [, value]) => sum + Number(value),
      0,
    );
  await until("the last reports", async () => {
    pages = await Promise.all(urls.map(async (url) => (await fetch(`${url}/metrics`)).text()));
    return (
      sumOf("vlot_gateways_latency_seconds_count") >= 6300 && sumOf("vlot_gateways_connected_clients") >= 30
    );
  });
  const expected = {
    vlot_gateways_commands_processed_total: 6300,
    vlot_gateways_each_commands_total: 6300,
    vlot_gateways_latency_seconds_count: 6300,
    'vlot_gateways_commands_total\\{cmd="set"\\}': 6000,
    'redis_commands_total\\{cmd="set"\\}': 0,
    vlot_gateways_errors_total: 300,
    vlot_gateways_each_errors_total: 300,
    vlot_gateways_connected_clients: 30,
    vlot_gateways_connections_received_total: 30,
  };
  expect(Object.fromEntries(Object.keys(expected).map((name) => [name, sumOf(name)]))).toEqual(expected);
  expect(sumOf("vlot_gateways_latency_seconds_sum")).toBeGreaterThan(
    sumOf("vlot_gateways_commands_duration_seconds_total"),
  );

  const queries = [alerts, ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))];
  for (const name of queries.join().match(/\bvlot_gateways_\w+/g))
    expect(pages.join("")).toContain(`\n${name}`);
  expect(await (await fetch(`${gateways[0].metricsUrl}/metrics`)).text()).not.toContain("vlot_gateways_");
  if (promtoolPath !== null) for (const page of pages) promtool(["check", "metrics"], {}, page);
});

/** Sends the commands again and again until the test ends. Returns the client's address. */
async function keepSending(place, client, commands) {
  const [, address] = /addr=(\S+)/.exec(String(await client.ask("CLIENT", "INFO")));
  let isOn = true;
  const running = (async () => {
    while (isOn) await Promise.all([client.askAll(commands), Bun.sleep(50)]);
  })().catch(() => undefined);
  place.atEnd(() => ((isOn = false), running));
  return address;
}

long(scenario)("vlot top and the console find the load that comes through gateways", async (place) => {
  const { cluster, gateways, urls } = await setUp(place);
  const [first, second] = gateways.map(({ port }) => `127.0.0.1:${port}`);
  const [busyClient, failingClient] = await Promise.all(gateways.map((gateway) => gateway.connect()));
  await busyClient.ask("CLIENT", "SETNAME", busyName);
  await failingClient.askAll([
    ["SET", "text", "x"],
    ["EVAL", slowScript, "0"],
  ]);
  const busy = await keepSending(
    place,
    busyClient,
    Array.from({ length: 50 }, () => ["GET", hotKey]),
  );
  const failing = await keepSending(place, failingClient, [
    ["INCR", "text"],
    ["GET", hotKey],
  ]);

  const follower = cluster.others(await cluster.leader())[0];
  const screen = await until("vlot top shows the load", async () => {
    const { output } = await runVlot(place, ["top", follower.address, "--count", "1"]);
    const rows = [`${first} +[1-9]\\d+ +0 +1 +[\\d.]+ ms +< `, `${second} +[1-9]\\d* +[1-9]\\d* +1 `];
    return rows.every((row) => new RegExp(`\n${row}`).test(output)) && output.includes(" +1 ")
      ? output
      : null;
  });
  const rowBelow = (title) => screen.split(title)[1].split("\n")[1].split(/ {2,}/);
  expect(screen).toMatch(/term \d+ {2}[1-9]\d+ commands\/s/);
  expect(rowBelow("BUSIEST KEYS").slice(3)).toEqual([
    `gateway ${first} +1`,
    busy,
    hotKey.replace("\u001b", "\\x1b"),
  ]);
  expect(rowBelow("BUSIEST CLIENTS").slice(3)).toEqual([`gateway ${first}`, busy, "default", busyName]);
  const slowRows = screen.split("\n").filter((line) => line.includes(slowScript));
  expect(slowRows.map((row) => row.split(/ {2,}/).slice(2))).toEqual([
    [`gateway ${second}`, failing, `EVAL ${slowScript} 0`],
  ]);
  expect(screen).not.toContain("\u001b");
  if (chromiumPath === null) return;

  const { page, complaints } = await openPage(place, `${urls[cluster.nodes.indexOf(follower)]}/`);
  const shows = (title, ...texts) =>
    until(`${title} shows ${texts.join(", ")}`, async () => {
      const rows = await page
        .locator(`section:has(h2:text-is("${title}")) li, figure:has(span:text-is("${title}")) strong`)
        .allTextContents();
      return rows.some((row) =>
        texts.every((text) => (typeof text === "string" ? row.includes(text) : text.test(row))),
      );
    });
  await shows("Gateway commands per second", /^[1-9][\d,]+$/);
  await shows("Gateway errors per second", /^[1-9]\d*$/);
  await shows("Gateway latency", /^[\d.]+ m?s$/);
  await shows("Gateways", "1 client", second, /[1-9]\d* errors\/s, latency [\d.]+ m?s, 99th percentile/);
  await shows(
    "Busiest keys",
    hotKey,
    `most from ${busy} (${busyName}) through gateway ${first}, and on 1 more`,
  );
  await shows("Busiest clients", `${busy} (${busyName})`, `through gateway ${first}`);
  await shows("Slow commands", slowScript, `from ${failing} through gateway ${second}`);
  expect(await page.locator("main :is(img, b, i)").count()).toBe(0);
  expect(await page.title()).toStartWith("Writes work");
  expect(complaints).toEqual([]);
});
