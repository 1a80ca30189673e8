import { expect, test } from "bun:test";
import { type JudgedNode, leadership, readiness } from "../../src/web/health.ts";

function node(stateError: string | null, leaderError: string | null): JudgedNode {
  return { hasCaughtUp: true, problems: [], stateError: () => stateError, leaderError: () => leaderError };
}

test("a node is ready when it leads, or when there is somebody to send clients to", () => {
  expect(readiness(node(null, null), "redirect").isWell).toBe(true);
  expect(readiness(node(null, "MOVED 0 10.0.0.1:6379"), "redirect")).toEqual({
    isWell: true,
    text: "ready: this node is a follower and redirects to 10.0.0.1:6379",
  });
  expect(readiness(node(null, "MOVED 0 [::1]:6379"), "proxy").text).toEndWith(
    "forwards commands to [::1]:6379",
  );
  expect(readiness(node(null, "CLUSTERDOWN No Raft leader"), "proxy").isWell).toBe(false);
  expect(readiness(node("LOADING", null), "redirect")).toEqual({ isWell: false, text: "not ready: LOADING" });
});

test("a problem makes a node not ready, unless it can still serve", () => {
  const problems = ["stalled", "time-ahead", "two-clusters", "wrong-clock"];
  expect(
    problems.map((problem) => readiness({ ...node(null, null), problems: [problem] }, "redirect").isWell),
  ).toEqual([false, false, false, true]);
});

test("only the leader leads", () => {
  expect(leadership(node(null, null)).isWell).toBe(true);
  expect(leadership(node(null, "MOVED 0 10.0.0.1:6379")).isWell).toBe(false);
  expect(leadership(node("LOADING", null)).isWell).toBe(false);
});
