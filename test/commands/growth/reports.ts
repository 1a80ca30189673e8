// Runs a measuring program of this folder in a process of its own.

/** The programs run much code for a short time. These settings save CPU time, and change no count. */
const runtimeSettings = {
  BUN_JSC_useFTLJIT: "0",
  BUN_JSC_useOMGJIT: "0",
  BUN_JSC_thresholdForOptimizeAfterWarmUp: "5000",
  BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "5000",
  BUN_JSC_maximumInliningDepth: "1",
  BUN_JSC_useConcurrentGC: "0",
  BUN_JSC_numberOfGCMarkers: "1",
  BUN_JSC_maxNumWasmFastMemories: "512",
  MIMALLOC_PURGE_DELAY: "-1",
};

/** What the program prints. Its environment is only `settings`. */
export function reportOf(args, settings = runtimeSettings) {
  const { exitCode, stdout } = Bun.spawnSync([process.execPath, ...args], {
    cwd: import.meta.dir,
    env: settings,
    stderr: "inherit",
  });
  if (exitCode !== 0) throw new Error(`${args.join(" ")} ended with status ${exitCode}`);
  return JSON.parse(stdout.toString());
}
