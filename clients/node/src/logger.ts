/** Receives the worker's log messages. `console`, pino and winston all fit. */
export interface Logger {
  info(message: string): void;
  warn(message: string): void;
  error(message: string): void;
}

/** Falls back to the console if the application's logger throws, which would otherwise prevent a job's ack. */
export function guarded(logger: Logger): Logger {
  const method = (level: keyof Logger) => (message: string) => {
    try {
      logger[level](message);
    } catch {
      console.error(message);
    }
  };
  return { info: method("info"), warn: method("warn"), error: method("error") };
}
