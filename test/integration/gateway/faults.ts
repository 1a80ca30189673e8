// What can happen to one server. Each fault lasts until `proceed` has seen the clients work, and leaves the server running.

export const faults = {
  async killed(node, proceed) {
    await node.kill();
    await proceed();
    await node.start();
  },
  async frozen(node, proceed) {
    node.pause();
    await proceed();
    node.resume();
  },
  async restarted(node, proceed) {
    await node.stop();
    await proceed();
    await node.start();
  },
};

/** Applies the fault to `count` servers of the shard in turn. Each is the leader, if that has not had its turn. */
export async function inTurn(shard, fault, { count = shard.nodes.length, proceed }) {
  const left = new Set(shard.nodes);
  for (let turn = 0; turn < count; turn++) {
    const leader = await shard.leader();
    const node = left.has(leader) ? leader : [...left][0];
    left.delete(node);
    await fault(node, proceed);
    await shard.caughtUp();
    await proceed();
  }
}
