// Decides what a run of install.sh means: which service it is about, and whether it may change that service's settings.

import { join } from "node:path";
import type { Environment } from "../../base/environment.ts";
import { orNull } from "../../base/or-null.ts";
import { ConfigError, usageError } from "../../config/config-error.ts";
import type { Config } from "../../config/config.ts";
import { splitCommandLine } from "../../config/flags.ts";
import { isGatewayOption } from "../../config/gateway-role.ts";
import { findOption } from "../../config/options.ts";
import { systemFiles } from "../../config/system-files.ts";
import { isFlag, withoutEarlierFlags, withSettings } from "./configuration-text.ts";
import { type GivenSetting, givenSettings, valueOptionOf, type Warn } from "./given-settings.ts";
import { historyOf, type ServiceHistory } from "./service-history.ts";
import { isInForce, Service } from "./service.ts";
import { stageFiles, type Staging } from "./staged-files.ts";

/** `repair` changes an installation that has never served, and restarts it. `upgrade` changes no setting. */
export type InstallPlan =
  | { readonly action: "upgrade"; readonly service: Service }
  | {
      readonly action: "install" | "repair" | "reconfigure";
      readonly service: Service;
      /** From the staged files. */
      readonly config: Config;
      readonly history: ServiceHistory;
    };

/** Stages the new files in `work`. Throws ConfigError. */
export function planInstall(
  work: string,
  args: readonly string[],
  env: Environment,
  warn: Warn,
): InstallPlan {
  const reconfigures = args.includes("--reconfigure");
  const { flags, words } = splitCommandLine(args.filter((arg) => arg !== "--reconfigure"));
  if (words.length > 0) throw usageError(`expected an option such as --join, but got '${words[0]}'`);
  const given = givenSettings(flags, env, warn);
  const service = serviceFor(given, env, reconfigures);
  const settings = settingsFor(service, given, warn);
  const defaults = service.defaults(systemFiles.read(join(work, "service/vlot.conf")));
  const awsVariables = awsVariablesFor(settings, env);
  const installed = service.text ?? defaults;
  const corrects = !reconfigures && settings.some((each) => isFlag(each) && each.name !== "role");
  const staging = {
    work,
    service,
    defaults,
    settings,
    awsVariables,
    base: corrects ? withoutEarlierFlags(installed) : installed,
  };
  if (service.text === null && reconfigures)
    throw usageError(`--reconfigure: there is no ${service.configPath} to change`);
  if (service.text === null) return staged("install", staging, warn);
  const changed = [
    ...settings.filter((each) => !service.has(each)).map(({ source }) => source),
    ...awsVariables.filter(([name, text]) => service.variables[name] !== text).map(([name]) => name),
  ];
  const dropsFlags = corrects && withSettings(staging.base, settings, service.folder, defaults) !== installed;
  if (changed.length === 0 && !dropsFlags && !reconfigures) return { action: "upgrade", service };
  const config = service.config ?? orNull(() => stageFiles(staging), ConfigError);
  if (config !== null && historyOf(config) !== "served") return staged("repair", staging, warn);
  if (reconfigures) return staged("reconfigure", staging, warn);
  for (const source of new Set(changed))
    warn(
      `${source} was not applied, because ${service.name} has been in use. To change it, add --reconfigure`,
    );
  return { action: "upgrade", service };
}

function staged(action: "install" | "repair" | "reconfigure", staging: Staging, warn: Warn): InstallPlan {
  const { service, settings } = staging;
  const config = stageFiles(staging);
  for (const setting of settings) {
    const row = valueOptionOf(setting.name);
    const origin = row && config.origin(row.name);
    if (origin?.kind === "environment" && !isInForce(setting, config))
      warn(
        `${setting.source} has no effect until you change the service's ${origin.detail} in ${service.environmentPath}`,
      );
  }
  return { action, service, config, history: historyOf(config) };
}

/** Without a role, it is the one that is installed. A node is added beside a gateway only by options that can be a node's alone. */
function serviceFor(settings: readonly GivenSetting[], env: Environment, reconfigures: boolean): Service {
  const [node, gateway] = [new Service("vlot", env), new Service("vlot-gateway", env)];
  const valueOf = (wanted: string): string | undefined =>
    settings.findLast(({ name }) => name === wanted)?.words[0];
  const role = valueOf("role")?.toLowerCase();
  if (role !== undefined) return role === "gateway" ? gateway : node;
  if (gateway.text === null || node.text !== null) return node;
  const hasOwnPort = (valueOf("port") ?? "6379") !== gateway.config?.text("port");
  return !reconfigures && hasOwnPort && settings.some(isFlag) && !settings.every(fitsGateway)
    ? node
    : gateway;
}

/** A shell may still export the secrets of the other role. */
function settingsFor(
  service: Service,
  settings: readonly GivenSetting[],
  warn: Warn,
): readonly GivenSetting[] {
  const isInstalled = service.text !== null;
  const isSurelyNode = isInstalled || settings.some(({ name }) => name.startsWith("cluster-"));
  const foreign = settings.filter((each) =>
    service.isGateway
      ? !fitsGateway(each) && (isInstalled || !isFlag(each))
      : each.name.startsWith("gateway-") && isSurelyNode,
  );
  const [role, other] = service.isGateway ? ["gateway", "node"] : ["node", "gateway"];
  for (const { source } of foreign)
    warn(
      `${source} was not applied: this command is about the ${role}. For a ${other}, give --role ${other}`,
    );
  return settings.filter((each) => !foreign.includes(each) && !(service.isGateway && each.name === "role"));
}

function fitsGateway({ name }: GivenSetting): boolean {
  const row = findOption(name);
  return row === undefined || row.name === "dir" || isGatewayOption(row);
}

/** Root's shell may have credentials for other purposes, so they are installed only together with an archive's URL. */
function awsVariablesFor(settings: readonly GivenSetting[], env: Environment): Staging["awsVariables"] {
  if (!settings.some(({ name, words }) => name === "archive-url" && words[0]?.startsWith("s3:"))) return [];
  return Object.entries(env).flatMap(([name, text]) =>
    /^AWS_\w+$/.test(name) && text ? [[name, text] as const] : [],
  );
}
