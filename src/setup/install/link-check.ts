// Checks that a machine which is being installed can log in to the nodes of its `join`, and that it has the secrets that its role needs.

import type { Environment } from "../../base/environment.ts";
import { usageError } from "../../config/config-error.ts";
import { linkEncryptionOf } from "../../config/config.ts";
import { requiresToken, tokenIdsOf } from "../../config/link-security.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { textOf } from "../../health/reply-values.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import { callTimeoutMsOf } from "../../node/membership/call-timeouts.ts";
import { resolveAll } from "../../node/membership/join-addresses.ts";
import type { CallingNode } from "../../calls/node-call.ts";
import { callRemote } from "../../calls/remote-call.ts";
import { refusalForNode } from "../../resp/link-errors.ts";
import { isLoopback } from "../../server/client/admission.ts";
import { planCopy } from "../copy-plan.ts";
import { askAs, machineOf } from "../option-copier.ts";
import { surveyOptions } from "../option-survey.ts";
import type { Warn } from "./given-settings.ts";

export interface LinkCheck extends CallingNode {
  /** That of install.sh. */
  readonly env: Environment;
  /** Those of the service that runs now. */
  readonly ports: readonly number[];
  readonly warn: Warn;
  /** The node is a cluster of one already. */
  readonly isMember: boolean;
}

/** The answers by which a node refuses a secret. Any other failure may pass. */
const refusal = /NOAUTH|WRONGPASS|DENIED|ERR AUTH|cluster-token/;

/** Throws ConfigError. */
export async function checkLinks(check: LinkCheck): Promise<void> {
  const { config, env, warn } = check;
  const isGateway = config.get("role") === "gateway";
  const hasSecret =
    tokenIdsOf(config).length > 0 ||
    config.get(isGateway ? "gateway-password" : "cluster-password") !== "" ||
    linkEncryptionOf(config) !== "no";
  const missing = unset(isGateway ? "VLOT_GATEWAY_TOKEN" : "VLOT_CLUSTER_TOKEN", env);
  if (!hasSecret && !isGateway && config.get("protected-mode") && (await joinsOtherMachines(check)))
    throw usageError(`the nodes would refuse each other, because ${missing}`);
  const bootstraps = check.isMember || config.get("init") || config.get("bootstrap-expect") > 0;
  const problems = await Promise.all(config.get("join").map((address) => problemAt(address, check)));
  const refused = problems.find((problem) => refusal.test(problem ?? ""));
  const isAccepted = problems.includes(null);
  // Among new nodes, any of them may be the one with the wrong token.
  if (refused != null && !isAccepted && !bootstraps)
    throw usageError(
      hasSecret
        ? `${refused.replace(/\.$/, "")}. ${isGateway ? "Make a token with vlot token --gateway" : "A member has the token in /etc/vlot/cluster-token"}`
        : `the cluster refuses this machine, because ${missing}`,
    );
  if (refused != null) warn(refused);
  else if (problems.length > 0 && !isAccepted && !bootstraps)
    warn(
      `no node of join answers, so this machine waits for one. If an address is wrong, run the corrected command: ${problems.join("; ")}`,
    );
  if (isGateway) return;
  const copied = isAccepted && requiresToken(config) ? await namesToCopy(check) : [];
  const hasPassword = config.get("requirepass") !== "" || config.firstUsers.definitions.length > 0;
  if (bootstraps && !hasPassword && !copied.includes("requirepass") && !config.get("bind").every(isLoopback))
    warn(`this node has no password for clients, because ${unset("VLOT_REQUIREPASS", env)}`);
  if (hasPassword && !hasSecret && config.get("processes") > 1)
    warn(
      "the shards cannot log in to each other without a token. Export one as VLOT_CLUSTER_TOKEN, and run the command again with --reconfigure",
    );
  if (!bootstraps && problems.length === 0)
    warn(
      "this node will wait for RAFT.CLUSTER JOIN. Run the command again with --join, or for a single machine with --init",
    );
}

/** Says what answers on a port of this machine. */
export async function listenerOn(address: Address, node: CallingNode): Promise<string> {
  const reply = await askAs(node)(address, ["INFO", "server"]);
  if (reply.kind === "unreachable") return "another program";
  if (reply.kind === "error") return "a Redis or another vlot";
  return textOf(reply).includes("vlot_version") ? "another vlot" : "a Redis";
}

function unset(variable: string, env: Environment): string {
  const cause =
    env["SUDO_USER"] === undefined
      ? "Export it"
      : "sudo drops exported variables: use sudo -E sh, or export it in root's shell";
  return `${variable} is not set. ${cause}, and run the command again`;
}

function joinsOtherMachines({ config, network }: CallingNode): Promise<boolean> {
  return new Promise((resolve) => {
    resolveAll(network, config.get("join"), callTimeoutMsOf(config), (resolved) =>
      resolve(resolved.some((addresses) => !addresses.some(({ host }) => isLoopback(host)))),
    );
  });
}

/** Null if the login is accepted. */
function problemAt(address: Address, { clock, config, network }: CallingNode): Promise<string | null> {
  const credentials = credentialsOf(config);
  // A node in protected mode lets a gateway send nothing but its login.
  const args = credentials === null ? ["PING"] : ["AUTH", credentials.user, credentials.password];
  return new Promise((resolve) => {
    callRemote(
      { ...address, args, clock, credentials: null, network, timeoutMs: callTimeoutMsOf(config) },
      (answer) => {
        const error =
          answer.kind === "reply" && answer.value.kind === "error" ? refusalForNode(answer.value.text) : null;
        const problem = answer.kind === "reply" ? error : answer.reason;
        resolve(problem && `${formatAddress(address)}: ${problem}`);
      },
    );
  });
}

/** The node copies them by itself when it starts. Here the operator sees where it will differ. */
async function namesToCopy(check: LinkCheck): Promise<readonly string[]> {
  const { config, ports, warn } = check;
  const cluster = await surveyOptions(config.get("join"), askAs(check));
  if (typeof cluster === "string") return [];
  const { copied, warnings } = planCopy(config, cluster, await machineOf(config, ports));
  for (const warning of warnings) warn(warning);
  const names = Object.keys(copied.options);
  if (names.length > 0) console.log(`copies from the cluster: ${names.join(", ")}`);
  return names;
}
