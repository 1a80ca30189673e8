// The releases of Redis and Valkey that vlot is compared with, and where they are on this machine.

/** Redis 7.2 is the reference for what it has; the other two are the reference for the commands and options that came later. */
export type Release = "redis-7.2" | "redis-8.8" | "valkey-9.1";

export interface RealServer {
  /** The environment variable that names its executable. */
  readonly variable: string;
  /** Its package in conda-forge, with the version. */
  readonly package: string;
  /** Null where it is missing. */
  readonly path: string | null;
}

export const realServers: Readonly<Record<Release, RealServer>> = {
  "redis-7.2": find("REDIS_72_SERVER", "redis-server", "7.2"),
  "redis-8.8": find("REDIS_88_SERVER", "redis-server", "8.8"),
  "valkey-9.1": find("VALKEY_91_SERVER", "valkey-server", "9.1"),
};

/** The executable that `variable` names, or else the one on the PATH if it has that version. */
function find(variable: string, program: string, version: string): RealServer {
  const named = process.env[variable] || null;
  const path = named ?? Bun.which(program);
  const fits = path !== null && Bun.spawnSync([path, "--version"]).stdout.includes(` v=${version}.`);
  if (named !== null && !fits)
    throw new Error(`${variable} names ${named}, which is not ${program} ${version}`);
  return { variable, package: `${program}=${version}`, path: fits ? path : null };
}
