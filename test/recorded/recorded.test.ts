// Logs that were recorded at every feature level still give the same replies, events, digests, snapshots and `used_memory`.
// A failure means that replicas of two versions would diverge: the change needs a feature level, not a new recording.

import { expect, test } from "bun:test";
import { featureLevel } from "../../src/base/version.ts";
import { readRecording, recordingNames } from "./recording.ts";
import { callsOf, replay, replayAsFollower, table } from "./replay.ts";
import { long } from "../support/long-tests.ts";

const recordings = new Map(recordingNames().map((name) => [name, readRecording(name)]));

/** Compares entry by entry, so that a failure shows the first entry that differs, with its commands. */
function expectResults(entries, actual, expected) {
  const at = expected.findIndex((result, index) => !Bun.deepEquals(actual[index], result));
  const shown = (results) => ({
    index: at + 1,
    calls: callsOf(entries[at]).map(({ args }) => args),
    ...results[at],
  });
  if (at >= 0) expect(shown(actual)).toEqual(shown(expected));
  expect(actual).toHaveLength(expected.length);
}

test.each([...recordings.keys()])("a leader replays %s as it was recorded", (name) => {
  for (const { entries, results } of recordings.get(name)) expectResults(entries, replay(entries), results);
});

long(test.each([...recordings.keys()]))(
  "a follower that defragments and restarts replays %s as it was recorded",
  (name) => {
    for (const { entries, results } of recordings.get(name)) {
      const expected = results.map(({ replies: _replies, events: _events, ...state }) => state);
      expectResults(entries, replayAsFollower(entries), expected);
    }
  },
);

test("every feature level from 4 on has a recording", () => {
  const levels = Array.from({ length: featureLevel - 3 }, (_, at) => at + 4);
  const names = [...recordings.keys()].filter((name) => name.startsWith("level-"));
  const levelOf = (name) =>
    recordings.get(name)[0].entries.findLast(({ membership }) => membership !== null).membership.level;
  expect(names.map(levelOf)).toEqual(levels);
});

test("every command that goes through the log succeeds in some recording", () => {
  const succeeded = new Set();
  for (const { entries, results } of [...recordings.values()].flat())
    for (const [index, entry] of entries.entries())
      for (const [at, { command }] of callsOf(entry).entries())
        if (!results[index].replies[at + 1].startsWith("-")) succeeded.add(command);
  const missing = table.commands
    .flatMap((command) => command.subcommands ?? [command])
    .filter((command) => command.effects !== undefined && !succeeded.has(command));
  expect(missing.map(({ name }) => name)).toEqual([]);
});
