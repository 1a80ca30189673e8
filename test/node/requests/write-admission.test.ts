import { expect, test } from "bun:test";
import { replicatedLimitsLevel, oldestLevel, sharedSettingsLevel } from "../../../src/base/version.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { admitWrite, refusalWhenFull } from "../../../src/node/requests/write-admission.ts";
import { commands, RecordingRequester } from "../recording-requester.ts";

const keyspace = new Keyspace(1);

function hasCaller(line: string, level: number): boolean {
  const request = new RecordingRequester().request(line);
  expect(admitWrite(request, commands, level)).toBeNull();
  return request.caller !== nobody;
}

test("a write that waits has a caller in the log", () => {
  const waiting = "XREADGROUP GROUP g c BLOCK 0 STREAMS s >";
  expect(hasCaller(waiting, oldestLevel)).toBe(true);
  expect(hasCaller("XREADGROUP GROUP g c STREAMS s >", oldestLevel)).toBe(false);
});

test("a command that does something else since a level has a caller in the log, who tells which", () => {
  for (const line of ["FUNCTION LOAD text", "FUNCTION RESTORE payload", "SCRIPT LOAD text"]) {
    const request = new RecordingRequester().request(line);
    admitWrite(request, commands, sharedSettingsLevel - 1);
    expect(request.caller.mayRunLong).toBe(false);
    admitWrite(request, commands, sharedSettingsLevel);
    expect(request.caller.mayRunLong).toBe(true);
  }
});

function refusalAt(level: number, earlierWrites: number): string | null {
  const requester = new RecordingRequester();
  for (let left = earlierWrites; left > 0; left--) requester.open.put(requester.request("SET j v"), "batch");
  return refusalWhenFull(requester.request("SET k v"), commands, level, keyspace);
}

test("with full memory a write is refused early, unless the replicas check it and its client's earlier writes may free some", () => {
  expect(refusalAt(replicatedLimitsLevel, 0)).toStartWith("OOM ");
  expect(refusalAt(replicatedLimitsLevel, 1)).toBeNull();
  expect(refusalAt(replicatedLimitsLevel - 1, 1)).toStartWith("OOM ");
});
