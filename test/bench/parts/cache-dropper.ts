// Drops the files that its arguments name from the page cache ten times a second, until it is killed. It is a process of its own, because
// a drop takes milliseconds that a load generator would count as latency.

import { fstatSync, openSync } from "node:fs";
import { platform } from "../../../src/platform/platform.ts";

const files = Bun.argv.slice(2).map((path) => openSync(path, "r"));
const drop = (): void => files.forEach((fd) => platform.dropFromCache(fd, 0, fstatSync(fd).size));
drop();
console.log("dropped");
setInterval(drop, 100);
