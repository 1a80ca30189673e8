// Where Go and Debian's copy of go-redis are.

import { existsSync } from "node:fs";

export const goLibraries = "/usr/share/gocode";

/** Null without the compiler or the library. */
export const goWithRedis = existsSync(`${goLibraries}/src/gopkg.in/redis.v5`) ? Bun.which("go") : null;
