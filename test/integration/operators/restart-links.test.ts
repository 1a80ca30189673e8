// `vlot restart` stops no node for options that would cut one off, and lets each documented change of the links pass.

import { expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestAuthority } from "../../support/certificates.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long, longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { untilVoters } from "../../support/witness-site.ts";

/** Options are one text for all nodes, or one for each. */
async function threeNodes(place, options) {
  const ports = freePorts(3);
  const fileOf = (at) => join(place.folder, `${at}.conf`);
  const write = (texts) => {
    for (const at of ports.keys()) writeFileSync(fileOf(at), typeof texts === "string" ? texts : texts[at]);
  };
  write(options);
  const flags = ["--bootstrap-expect", "3", "--join", ports.map((port) => `127.0.0.1:${port}`).join()];
  const nodes = ports.map(
    (port, at) => new VlotProcess(place, { name: `n${at}`, port, configFile: fileOf(at), flags }),
  );
  await Promise.all(nodes.map((node) => node.start()));
  const leader = await untilVoters(nodes);
  const restart = (texts) => {
    write(texts);
    return runVlot(place, ["restart", nodes[0].address, "--timeout", "1h"]);
  };
  return {
    leader,
    nodes,
    write,
    passes: async (texts) => expect(await restart(texts)).toMatchObject({ status: 0, errors: "" }),
    refuses: async (texts, reason) => {
      const { errors } = await restart(texts);
      expect(errors).toContain(reason);
      expect(errors).toEndWith("No node was restarted.\n");
    },
  };
}

long(scenario)("no node stops for a token, a name or an address that would cut it off", async (place) => {
  const [one, two] = [newToken(), newToken()];
  const [port] = freePorts(1);
  const base = `cluster-token ${one},${two}\ncluster-name shop\n`;
  const { nodes, refuses, write } = await threeNodes(place, base);
  await refuses(`${base}cluster-token ${newToken()}`, "no cluster-token in common");
  await refuses(
    [base, `${base}cluster-token ${one}`, `${base}cluster-token ${two}`],
    "once both have restarted",
  );
  await refuses(`${base}cluster-name café`, 'cluster-name ("café" and "shop")');
  await refuses([base, base, `${base}addr ${nodes[0].address}`], "it would announce");
  await refuses(`${base}metrics-port ${port}`, String(port));

  write(base);
  await nodes[0].ask("RAFT.RESTART", "CHECK", "run");
  write(`${base}cluster-name other`);
  expect(await nodes[0].ask("RAFT.RESTART", "BEGIN", "run")).toContain("changed since the check");
});

longest(scenario)("passwords and tokens are changed by their steps, and not at once", async (place) => {
  const { leader, nodes, passes, refuses } = await threeNodes(place, "");
  await refuses("requirepass secret", "has no cluster-password");
  const [first, second] = ["old", "new"].map(
    (password) => `cluster-user node\ncluster-password ${password}\n`,
  );
  for (const node of nodes)
    await node.ask("CONFIG", "SET", "cluster-user", "node", "cluster-password", "old");
  await refuses([first, first, second], "differ in cluster-user or cluster-password");
  expect(await leader.ask("ACL", "SETUSER", "node", "on", ">old", ">new", "+raft.peer")).toBe("OK");
  await passes(`${second}cluster-name shop`);
  const [one, two] = [newToken(), newToken()];
  await refuses(`cluster-token ${one}`, "no cluster-token in common");
  await passes(`${second}cluster-token ${one}`);
  await passes(`cluster-token ${two},${one}`);
  await passes(`cluster-token ${two}`);
});

longest(scenario)(
  "TLS is introduced and its CA is changed by their steps, and not at once",
  async (place) => {
    const { passes, refuses } = await threeNodes(place, "");
    const [one, two] = ["one", "two"].map((name) => new TestAuthority(place, name));
    const both = join(place.folder, "both.crt");
    writeFileSync(both, [one, two].map(({ ca }) => readFileSync(ca, "utf8")).join(""));
    const [first, second] = [one.issue("node"), two.issue("node")];
    await refuses(tls(first, one.ca), "tls-cluster optional first");
    await passes(`${tls(first, one.ca)}tls-cluster optional`);
    await passes(`${tls(first, one.ca)}tls-protocols TLSv1.3`);
    await refuses(`${tls(first, one.ca)}tls-protocols TLSv1.2`, "none of tls-protocols");
    await refuses(tls(one.issue("expired", { days: -1 }), one.ca), "expired on");
    await refuses(tls(one.issue("other", { hosts: ["other"] }), one.ca), "is not for 127.0.0.1");
    await refuses(tls(second, both), "trust both first");
    await passes(tls(first, both));
    await passes(tls(second, both));
  },
);

function tls({ cert, key }, ca) {
  return `tls-cluster yes\ntls-cert-file ${cert}\ntls-key-file ${key}\ntls-ca-cert-file ${ca}\n`;
}
