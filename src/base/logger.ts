// The diagnostics logger (the Raft log is `storage/log/log.ts`): its interface and its line format, which is Redis'.

export const logLevels = ["debug", "verbose", "notice", "warning"] as const;
export type LogLevel = (typeof logLevels)[number];

export interface Logger {
  /** Whether `debug` reaches anybody: who would make many or long messages for it asks first. */
  readonly showsDebug: boolean;
  debug(message: string): void;
  verbose(message: string): void;
  notice(message: string): void;
  warning(message: string): void;
}

const drop = (): void => undefined;

/** For a check that reports only errors. */
export const silentLogger: Logger = {
  showsDebug: false,
  debug: drop,
  verbose: drop,
  notice: drop,
  warning: drop,
};
