// Settings of the runtime with which tests take less CPU time.

/**
 * Tests run much code, each part of it for a short time, and spend up to half of their processor time on optimizing it. So only what
 * runs five times as often as usual is optimized, and without the last tier: a third less time. Timed tests have the compiler as users
 * have it. All files of a worker share one compilation.
 */
export const lessCompiling = {
  BUN_JSC_thresholdForOptimizeAfterWarmUp: "5000",
  BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "5000",
  BUN_JSC_useFTLJIT: "0",
};

/**
 * Where all of a test happens in the runner: the runtime keeps the memory that it has, and collects garbage without threads that compete with
 * the other workers. A fifth less processor time.
 */
export const withinRunner = {
  ...lessCompiling,
  MIMALLOC_PURGE_DELAY: "-1",
  BUN_JSC_useConcurrentGC: "0",
  // Beyond this number, each new WebAssembly memory costs a full garbage collection.
  BUN_JSC_maxNumWasmFastMemories: "512",
};

/**
 * Most processes of the integration tests live for seconds: nothing in them is worth compiling for a few hundred runs, or collecting early.
 * Only the loops of the few that handle much data are optimized. A fifth less processor time than with `lessCompiling`.
 */
export const lateCompiling = {
  BUN_JSC_thresholdForJITAfterWarmUp: "5000",
  BUN_JSC_thresholdForJITSoon: "1000",
  BUN_JSC_thresholdForOptimizeAfterWarmUp: "100000",
  BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "100000",
  BUN_JSC_thresholdForOptimizeSoon: "100000",
  BUN_JSC_useFTLJIT: "0",
  BUN_GC_TIMER_DISABLE: "1",
  MIMALLOC_PURGE_DELAY: "2000",
  BUN_JSC_useConcurrentGC: "0",
  BUN_JSC_numberOfGCMarkers: "1",
};

/** For the plain scenarios, none of which handles much data. */
export const hardlyCompiling = { ...lateCompiling, BUN_JSC_useDFGJIT: "0" };
