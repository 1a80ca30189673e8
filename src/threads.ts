// Where the programs of threads are. In the executable, every module has the address of `main.ts`, so this file must be beside that one.

export const heartbeatProgram: URL = new URL("./heartbeat-worker.ts", import.meta.url);
