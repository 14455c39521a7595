/** Writes one line to the node's own log. Fields are plain data, sanitised at the sink. */
export interface Logger {
  log(level: LogLevel, message: string, fields?: Readonly<Record<string, LogValue>>): void;
  /** Lets a caller skip the work for a line that would be dropped. Absent: skip it. */
  isEnabled?(level: LogLevel): boolean;
}
export type LogLevel = "debug" | "info" | "warn" | "error";
export type LogValue = string | number | boolean | null;
