// The options that `standalone yes` stands for.

import type { Config } from "./config.ts";

const implied = [
  ["follower-mode", "standalone"],
  ["cluster-enabled", "no"],
] as const;

/** Sets them, and keeps CONFIG SET from changing them. Returns the message for an option that was given another value, or null. */
export function applyStandalone(config: Config): string | null {
  if (!config.get("standalone")) return null;
  for (const [name, text] of implied) {
    const { kind, detail } = config.origin(name);
    if (kind === "default") config.load(name, text, config.origin("standalone"));
    else if (config.text(name) !== text)
      return `standalone yes implies ${name} ${text}, but ${detail} sets it to ${config.text(name)}: remove one of them`;
  }
  config.judge(["follower-mode", "follower-proxy"], (proposed) =>
    proposed("follower-mode") === "standalone" ? null : "standalone yes implies follower-mode standalone",
  );
  return null;
}
