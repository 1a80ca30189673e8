// Requests and replies that are large for a gateway of 100 MB, which is what the guide advises.

import { expect } from "bun:test";
import { range } from "../../commands/growth/stored.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";

const megabyte = 2 ** 20;
const jobCount = 1000;
const jobOf = (number) => String(number).padEnd(100_000, "-");
const areAllJobs = (jobs) => jobs.length === jobCount && jobs.every((job, at) => job === jobOf(at));

if (canLimitMemory())
  long(scenario)(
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
      expect(killed()).toEqual([]);
    },
  );
