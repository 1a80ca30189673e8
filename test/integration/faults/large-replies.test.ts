// Requests and replies that are large for a gateway of 100 MB, which is what the guide advises.

import { expect } from "bun:test";
import { range } from "../../commands/growth/stored.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";

const megabyte = 2 ** 20;
const jobCount = 1000;
const jobOf = (number) => String(number).padEnd(100_000, "-");
const areAllJobs = (jobs) => jobs.length === jobCount && jobs.every((job, at) => job === jobOf(at));

if (canLimitMemory())
  longest(scenario)(
    "a gateway of 100 MB takes requests of 12 MB, and delivers pops of 100 MB",
    async (place) => {
      const [httpPort] = freePorts(1);
      const { gateway, killed } = await smallCluster(place, {
        megabytes: 1024,
        machineCount: 1,
        gatewayMegabytes: 100,
        gatewayFlags: ["--http-port", String(httpPort)],
      });
      const clients = await Promise.all(range(4, () => gateway.connect()));
      const [client] = clients;
      // The first request of a gateway is judged by its memory too.
      expect(await client.ask("SET", "k", "v".repeat(40 * megabyte))).toStartWith("-OOM ");
      const value = "v".repeat(12 * megabyte);
      expect(await Promise.all(clients.map((each) => each.ask("SET", "k", value)))).toEqual(
        range(4, () => "OK"),
      );

      const fill = () => client.askAll(range(jobCount, (at) => ["RPUSH", "jobs", jobOf(at)]));
      await fill();
      const replies = await client.askAll([["MULTI"], ["LPOP", "jobs", `${jobCount}`], ["EXEC"], ["PING"]]);
      expect([areAllJobs(replies[2][0]), replies[3]]).toEqual([true, "PONG"]);

      await fill();
      const url = `http://127.0.0.1:${httpPort}/lpop/jobs/${jobCount}`;
      const response = await fetch(url, { headers: { authorization: "Bearer any" } });
      expect(areAllJobs((await response.json()).result)).toBeTrue();

      await fill();
      await client.ask("LSET", "jobs", "900", "binary \xff");
      const { error, result } = await (await fetch(url, { headers: { authorization: "Bearer any" } })).json();
      expect([error, result[900]]).toEqual([expect.stringContaining("UTF-8"), "binary \udcff"]);
      expect(areAllJobs(result.with(900, jobOf(900)))).toBeTrue();
      expect(killed()).toEqual([]);
    },
  );

if (canLimitMemory())
  long(scenario)(
    "a gateway of 100 MB delivers a reply that it has to hold, or refuses its write",
    async (place) => {
      const { gateway, killed } = await smallCluster(place, {
        megabytes: 2048,
        machineCount: 1,
        shardCount: 2,
        gatewayMegabytes: 100,
      });
      const clients = await Promise.all(range(6, () => gateway.connect()));
      const script = "redis.call('incr', KEYS[2]) return redis.call('lpop', KEYS[1], ARGV[1])";
      const forms = {
        multi: (key, other, count) => [["MULTI"], ["INCR", other], ["LPOP", key, count], ["EXEC"]],
        ping: (key, _other, count) => [["MULTI"], ["PING"], ["LPOP", key, count], ["EXEC"]],
        script: (key, other, count) => [["EVAL", script, "2", key, other, count]],
        lmpop: (key, other, count) => [["LMPOP", "2", other, key, "LEFT", "COUNT", count]],
      };
      /** Whether the jobs have arrived. If not, they must still be in their list. */
      const pop = async (client, form, count, number) => {
        const [key, other] = number % 2 === 0 ? ["{a}", "{b}"] : ["{b}", "{a}"];
        const reply = (await client.askAll(forms[form](key + number, `${other}n`, `${count}`))).at(-1);
        const isRefused = typeof reply === "string";
        if (isRefused) expect(reply).toMatch(/^-(EXECABORT .*)?OOM /);
        else expect((form === "script" ? reply : reply[1]).every((job, at) => job === jobOf(at))).toBeTrue();
        expect(await client.ask("LLEN", key + number)).toBe(isRefused ? count : 0);
        return !isRefused;
      };
      const run = async (form, count, clientCount) => {
        await clients[0].ask("FLUSHALL");
        for (const number of range(clientCount, (at) => at))
          await clients[0].askAll(
            range(count, (at) => ["RPUSH", `{${"ab"[number % 2]}}${number}`, jobOf(at)]),
          );
        return Promise.all(range(clientCount, (at) => pop(clients[at], form, count, at)));
      };
      for (const form of Object.keys(forms)) {
        expect([form, await run(form, 30, 6)]).toEqual([form, range(6, () => true)]);
        expect([form, await run(form, form === "ping" ? 600 : 200, 2)]).toEqual([form, [false, false]]);
      }
      expect(killed()).toEqual([]);
    },
  );

if (canLimitMemory())
  longest(scenario)("a gateway of 100 MB delivers the pops of many HTTP pipelines at once", async (place) => {
    const [httpPort] = freePorts(1);
    const { gateway, killed } = await smallCluster(place, {
      megabytes: 2048,
      machineCount: 1,
      gatewayMegabytes: 100,
      gatewayFlags: ["--http-port", String(httpPort)],
    });
    const client = await gateway.connect();
    const job = "j".repeat(900_000);
    for (let count = 0; count < 240; count++) await client.ask("RPUSH", "jobs", job);
    const popThree = async () => {
      const response = await fetch(`http://127.0.0.1:${httpPort}/pipeline`, {
        method: "POST",
        headers: { authorization: "Bearer any" },
        body: JSON.stringify(range(3, () => ["LPOP", "jobs"])),
      });
      return (await response.json()).filter(({ result }) => result === job).length;
    };
    expect(await Promise.all(range(80, popThree))).toEqual(range(80, () => 3));
    expect(killed()).toEqual([]);
  });

if (canLimitMemory())
  longest(scenario)("a gateway of 100 MB serves long pipelines on 500 connections at once", async (place) => {
    const { gateway, killed } = await smallCluster(place, {
      megabytes: 1024,
      machineCount: 1,
      gatewayMegabytes: 100,
    });
    const clients = await Promise.all(range(500, () => gateway.connect()));
    const askEach = (commands) => Promise.all(clients.map((client) => client.askAll(commands)));
    const counts = await askEach(range(1000, () => ["INCR", "n".repeat(100)]));
    expect(new Set(counts.flat()).size).toBe(500_000);
    const replies = await askEach(range(10, () => ["SET", "k", "v".repeat(30_000)]));
    expect([new Set(replies.flat()), killed()]).toEqual([new Set(["OK"]), []]);
  });
