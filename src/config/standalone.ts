// The options that `standalone yes` stands for, and the reverse, `auto-standalone yes`. A container image has that one, because its users
// may override any of the other three.

import type { Config } from "./config.ts";
import type { OptionName } from "./options.ts";

const implied = [
  ["follower-mode", "standalone"],
  ["cluster-enabled", "no"],
] as const;

/** Sets them, and keeps CONFIG SET from changing them. Returns the message for an option that was given another value, or null. */
export function applyStandalone(config: Config): string | null {
  if (!config.get("standalone")) {
    if (config.get("auto-standalone") && config.origin("standalone").kind === "default")
      followImplied(config);
    return null;
  }
  const conflict = standaloneConflict(config);
  if (conflict !== null) return conflict;
  for (const [name, text] of implied)
    if (config.origin(name).kind === "default") config.load(name, text, config.origin("standalone"));
  config.judge(["follower-mode", "follower-proxy"], (proposed) =>
    proposed("follower-mode") === "standalone" ? null : "standalone yes implies follower-mode standalone",
  );
  return null;
}

/** The message for an option that was given another value than `standalone yes` implies, or null. */
export function standaloneConflict(config: Config): string | null {
  for (const [name, text] of config.get("standalone") ? implied : []) {
    const { kind, detail } = config.origin(name);
    if (kind !== "default" && config.text(name) !== text)
      return `standalone yes implies ${name} ${text}, but ${detail} sets it to ${config.text(name)}: remove one of them`;
  }
  return null;
}

function followImplied(config: Config): void {
  const follow = (): void => {
    const isStandalone = implied.every(([name, text]) => config.text(name) === text);
    config.load("standalone", isStandalone ? "yes" : "no", config.origin("auto-standalone"));
  };
  follow();
  config.onChange("follower-mode", follow);
}

/** Whether the option is `auto-standalone`, or follows it. In a file, the first would stop an older image, and the second conflict with overrides. */
export function isOfAutoStandalone(config: Config, name: OptionName): boolean {
  return config.get("auto-standalone") && config.origin(name) === config.origin("auto-standalone");
}
