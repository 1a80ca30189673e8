import { afterAll, expect, spyOn, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeTarget, tokensOf } from "../../src/cli/connection-flags.ts";
import { variablesIn } from "../../src/cli/environment-file.ts";
import { readInstallation } from "../../src/cli/installation.ts";
import { clusterTokensIn } from "../../src/config/tokens.ts";
import { newToken } from "../support/tokens.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-installation-"));
afterAll(() => rmSync(folder, { recursive: true }));

function installed(configuration, variables = "") {
  const ROOT = mkdtempSync(join(folder, "root"));
  for (const name of ["vlot", "default"]) mkdirSync(join(ROOT, "etc", name), { recursive: true });
  writeFileSync(join(ROOT, "etc/vlot/vlot.conf"), configuration);
  writeFileSync(join(ROOT, "etc/default/vlot"), variables);
  return { ROOT };
}

test.each([
  ["A=1\r\n\r\n  B = two words \t\nA=3", { A: "3", B: "two words" }],
  ["# A=1\n ; B='\nexport C=1\nno value\n1D=1\nE=\nF=$E # text", { E: "", F: "$E # text" }],
  [`A='a\\b\n"'\nB="\\"\\$\\n\\\nc" 'd' e'f'`, { A: 'a\\b\n"', B: `"$\\ncde'f'` }],
  ["A=one\\\ntwo\\\\\\ \nB=a=b", { A: "onetwo\\ ", B: "a=b" }],
])("variablesIn() reads %j as systemd does", (text, variables) => {
  expect(variablesIn(text)).toEqual(variables);
});

test("the service's variables go before its file, and a subcommand's own before both", () => {
  expect(readInstallation({ ROOT: folder })).toBeNull();
  const env = installed(
    "dir /data\nport 7000\nuser shop on nopass\narchive-url s3://old",
    "VLOT_ARCHIVE_URL=s3://new\nAWS_ACCESS_KEY_ID=a\nAWS_SESSION_TOKEN=t\nAWS_REGION=r",
  );
  expect(readInstallation({ ...env, VLOT_DIR: "/other" })).toMatchObject({
    directory: "/data",
    archive: { url: "s3://new", env: { AWS_SESSION_TOKEN: "t" } },
  });
  const { config, archive } = readInstallation(env, { args: ["--port=1"], env: { AWS_ACCESS_KEY_ID: "b" } })!;
  expect(config.get("port")).toBe(1);
  expect(archive.env).toEqual({ VLOT_ARCHIVE_URL: "s3://new", AWS_ACCESS_KEY_ID: "b", AWS_REGION: "r" });
});

test("the installed password goes only to the nodes that the options name", () => {
  const env = installed("bind 127.0.0.2\nport 7000\nprocesses 2\njoin m1\nrequirepass secret");
  const passwordFor = (node, flags = {}) =>
    nodeTarget(node, new Map(Object.entries(flags)), env).login?.password;
  expect(nodeTarget("", new Map(), env).address).toEqual({ host: "127.0.0.2", port: 7000 });
  for (const node of ["", "127.0.0.2:7001", "m1:7000"]) expect(passwordFor(node)).toBe("secret");
  for (const node of ["7000", "127.0.0.2:7002", "m1", "old:7000"]) expect(passwordFor(node)).toBeUndefined();
  expect(passwordFor("", { password: "other" })).toBe("other");
  expect(passwordFor("", { password: "" })).toBeUndefined();
});

test("the token comes from the options, and from its file while they are invalid", () => {
  const token = newToken();
  expect(tokensOf(new Map(), installed("", `VLOT_CLUSTER_TOKEN=${token}`), true)).toEqual(
    clusterTokensIn(token),
  );
  const env = installed("prot 7000");
  using warn = spyOn(console, "error").mockImplementation(() => {});
  expect(tokensOf(new Map(), env, true)).toEqual([]);
  writeFileSync(join(env.ROOT, "etc/vlot/cluster-token"), token);
  expect(tokensOf(new Map(), env, true)).toEqual(clusterTokensIn(token));
  expect(warn.mock.calls.join()).toContain("unknown option 'prot'");
});
