// The slow log in numbers, under the names that redis_exporter gives them.

import type { SlowLogPort } from "../../engine/ports/diagnosis-ports.ts";
import type { MetricText } from "./metric-text.ts";

export function addSlowCommands(text: MetricText, slowLog: SlowLogPort): void {
  const [newest] = slowLog.newest(1);
  text.single(
    { name: "redis_slowlog_length", kind: "gauge", help: "Entries in the slow log." },
    slowLog.length,
  );
  if (newest === undefined) return;
  text.single(
    {
      name: "redis_slowlog_last_id",
      kind: "gauge",
      help: "Id of the latest slow log entry; it increases with each entry.",
    },
    newest.id,
  );
  text.single(
    {
      name: "redis_last_slow_execution_duration_seconds",
      kind: "gauge",
      help: "How long the last slow call took.",
    },
    newest.micros / 1e6,
  );
}
