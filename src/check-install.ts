// `vlot check-install WORK RUNNING ARGUMENTS...`: what install.sh has the new executable check before it changes the machine. RUNNING names the
// services that run, and the arguments are the script's. It writes only to the temporary folder WORK:
//
//   plan        one line: the action of an `InstallPlan`, the service, its configuration file, and the directory of an unused node that must go
//   etc/        the new files for /etc
//   variables   the service's environment as shell commands, for a start without systemd

import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Environment } from "./base/environment.ts";
import { shellWord } from "./base/quoting.ts";
import { checkStart } from "./check-restart.ts";
import { localAddress } from "./cli/installed-node.ts";
import { usageError } from "./config/config-error.ts";
import { Config } from "./config/config.ts";
import { BunNetwork } from "./peer/sockets/bun-network.ts";
import { systemClock as clock } from "./platform/system-clock.ts";
import { runningOptionsOf } from "./server/restart/own-executable.ts";
import { listenError } from "./setup/free-ports.ts";
import { type InstallPlan, planInstall } from "./setup/install/install-plan.ts";
import { checkLinks, listenerOn } from "./setup/install/link-check.ts";
import { Service } from "./setup/install/service.ts";

export const checkInstallCommand = "check-install";

type Change = Exclude<InstallPlan, { readonly action: "upgrade" }>;

/** Throws ConfigError. */
export async function checkInstall(
  [work, running, ...args]: readonly string[],
  env: Environment,
): Promise<void> {
  if (work === undefined || running === undefined)
    throw usageError(`vlot ${checkInstallCommand} is for internal use only`);
  const plan = planInstall(work, args, env, warn);
  const { action, service } = plan;
  const isRunning = running.split("\n").includes(service.name);
  if (plan.action !== "upgrade") await checkChange(plan, isRunning, env);
  const unused = plan.action !== "upgrade" && discardsNode(plan) ? plan.config.get("dir") : "";
  writeFileSync(
    join(work, "plan"),
    `${action} ${service.name} /etc/vlot/${basename(service.configPath)} ${unused}\n`,
  );
  const variables = Object.entries(service.variables).filter(
    ([name]) => !name.startsWith("AWS_") || env[name] === undefined,
  );
  writeFileSync(
    join(work, "variables"),
    variables.map(([name, text = ""]) => `export ${name}=${shellWord(text)}\n`).join(""),
  );
}

function warn(text: string): void {
  console.error(`install.sh: WARNING: ${text}.`);
}

/** A node that has made itself an empty cluster of one is now meant to join another. */
function discardsNode({ action, config, history }: Change): boolean {
  return action === "repair" && history === "unused" && config.get("join").length > 0;
}

async function checkChange(plan: Change, isRunning: boolean, env: Environment): Promise<void> {
  const { action, config, history, service } = plan;
  for (const name of action === "reconfigure" && !service.isGateway ? (["dir", "role"] as const) : [])
    if (service.config !== null && service.config.get(name) !== config.get(name))
      throw usageError(
        `with another ${name}, this would not be the same node. Remove it with vlot remove, uninstall it, and install it again`,
      );
  const ports = isRunning ? runningOptionsOf(service.config ?? config).ports : [];
  await checkPorts(plan, ports, env);
  if (discardsNode(plan)) config.load("auto-init", "no", config.origin("join"));
  const security = checkStart([], config);
  if (action === "install" && history !== "none" && !service.isGateway)
    warn(`${config.get("dir")} has the files of an earlier node, with which this one continues`);
  // `vlot restart` checks the links of a member, together with the changes on the other machines.
  if (history === "served" && !service.isGateway) return;
  const network = new BunNetwork(clock, undefined, () => security.exitFor("link"));
  await checkLinks({
    clock,
    config,
    env,
    network,
    ports,
    warn,
    isMember: history === "unused" && !discardsNode(plan),
  });
}

async function checkPorts(
  { config, service }: Change,
  ownPorts: readonly number[],
  env: Environment,
): Promise<void> {
  const other = new Service(service.isGateway ? "vlot" : "vlot-gateway", env);
  for (const port of runningOptionsOf(config).ports) {
    const error = listenError(config, port, ownPorts);
    if (error !== null && error.code !== "EADDRINUSE") throw usageError(error.message);
    if (error !== null) {
      const plain = { clock, config: new Config(), network: new BunNetwork(clock) };
      const user = await listenerOn({ ...localAddress(config, false), port }, plain);
      throw usageError(
        `port ${port} is in use by ${user}. Stop that, or choose another port, as with --port 6378`,
      );
    }
    if (other.config !== null && runningOptionsOf(other.config).ports.includes(port))
      warn(`the service ${other.name} has port ${port} too, so only one of them may be able to run`);
  }
}
