// A script that has run into its step limit is refused for a minute, wherever and however it is sent again.

import { expect, test } from "bun:test";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { long } from "../../support/long-tests.ts";

/** Repeating nothing uses up the steps at once. */
const loop = "while true do local s = (''):rep(1e8) end";
const counting = `redis.call('INCR', 'runs') ${loop}`;
const stopped = /^-ERR Script stopped after 1000000 steps/;
const refused = /^-ERR This script was stopped at script-max-steps less than a minute ago/;

const library = (body) => `#!lua name=lib\nredis.register_function('f', function() ${body} end)`;

function cluster() {
  const world = new VirtualWorld({ seed: 7, machines: 3, settings: { "follower-mode": "proxy" } });
  world.formCluster();
  world.expectCall("n2", ["CONFIG", "SET", "script-max-steps", "10000000"], /^OK$/);
  return world;
}

function pipeline(world, target, calls) {
  const client = world.connect(target);
  const replies = [];
  for (const args of calls) client.send(args, (reply) => replies.push(textOf(reply)));
  world.runUntil("all replies", () => replies.length === calls.length);
  return replies;
}

test("of the calls that are in the log together one runs, and later ones do not get there for a minute", () => {
  const world = cluster();
  const call = ["EVAL", counting, "0"];
  const [first, ...others] = pipeline(
    world,
    "n1",
    Array.from({ length: 20 }, () => call),
  );
  expect(first).toMatch(stopped);
  for (const reply of others) expect(reply).toMatch(refused);
  world.expectCall("n1", ["SAVE"], /^OK$/);
  const lastIndex = () => world.leader.process.node.raftStatus().log.currentIndex;
  const sha = textOf(world.call("n1", ["SCRIPT", "LOAD", counting]));
  const before = lastIndex();
  world.expectCall("n3", ["EVALSHA", sha.toUpperCase(), "0"], refused);
  expect(pipeline(world, "n3", [["MULTI"], call, ["EXEC"]])[2]).toStartWith("-EXECABORT ");
  expect(lastIndex()).toBe(before);
  world.expectCall("n1", ["EVAL", "return redis.call('EXISTS', 'runs')", "0"], /^0$/);

  world.machine("n1").kill();
  world.settle();
  for (const { name } of world.machines) world.expectCall(name, call, refused);
  world.run(60_000);
  world.expectCall("n1", call, stopped);
  world.expectCall("n1", ["EXISTS", "runs"], /^0$/);
  world.settle();
});

long(test)("a read is refused by the node that has run it, until the limit is changed", () => {
  const world = cluster();
  const call = ["EVAL_RO", loop, "0"];
  const [first, second] = pipeline(world, "n2", [call, call]);
  expect([stopped.test(first), refused.test(second)]).toEqual([true, true]);
  world.expectCall("n2", ["CONFIG", "SET", "script-max-steps", "10000009"], /^OK$/);
  world.settle();
  world.expectCall("n2", call, stopped);
});

test("a function is refused until its library is replaced", () => {
  const world = cluster();
  world.expectCall("n1", ["FUNCTION", "LOAD", library(loop)], /^lib$/);
  world.expectCall("n1", ["FCALL", "f", "0"], stopped);
  world.expectCall("n1", ["FCALL", "F", "0"], refused);
  world.expectCall("n1", ["FUNCTION", "LOAD", "REPLACE", library("return 'done'")], /^lib$/);
  world.expectCall("n1", ["FCALL", "f", "0"], /^done$/);
  world.settle();
});
