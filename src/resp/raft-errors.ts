// The constant error replies about Raft. They are a part of `errors`. Where RedisRaft has the error, the text is its text.

export const raftErrors = {
  // ---- what any command may get
  // Manual: The node has not [bootstrapped or joined](membership.md#start-a-cluster) a cluster yet.
  noCluster: "NOCLUSTER No Raft Cluster",
  noClusterJoining: "NOCLUSTER No Raft Cluster (joining now)",
  // Manual: See [corrupt files](repair.md#corrupt-files).
  replacing: "CLUSTERDOWN This node has corrupt files and is waiting to be replaced: use another node",
  // Manual: See [a restored disk](repair.md#a-restored-disk).
  diverged:
    "CLUSTERDOWN This node has writes that the cluster has lost, and has stopped: use another node, and run vlot doctor",
  // Manual: `RAFT.CLUSTER REJOIN` has nothing to do.
  nothingToRejoin:
    "ERR this node has neither diverged from its cluster, nor is it a single node at the address of another cluster's member",
  // Manual: The node loads its data. With `standalone yes`, `LOADING` also stands for [the cluster's refusals](clients.md#without-a-majority).
  loading: "LOADING Raft module is loading data",
  // Manual: An election is under way, or the node reaches no majority.
  clusterDown: "CLUSTERDOWN No raft leader",
  bootstrapIncomplete:
    "CLUSTERDOWN Too few of the nodes of bootstrap-expect have joined the cluster: see vlot doctor",
  throttled: "THROTTLED too many writes are waiting for a majority of the nodes",
  // Manual: After a membership change, check `vlot status` before you repeat the command.
  timeoutNotCommitted: "TIMEOUT not committed yet",
  timeoutNoQuorum: "TIMEOUT no quorum for read",
  timeoutNoReply: "TIMEOUT no reply from leader",
  timeoutNoReplyToRead: "TIMEOUT no reply from leader for read",

  // ---- administration
  // Manual: `RAFT.TRANSFER_LEADER` and `RAFT.HALT` are not redirected: send them to the leader.
  notLeader: "ERR not leader",
  // Manual: An earlier transfer has not finished. Try again.
  transferInProgress: "ERR leader transfer is in progress",
  // Manual: The other shards would undo such a small `RAFT.RESET_TIME`.
  timeCatchesUp:
    "ERR this shard's time is less than 5 minutes ahead of the clocks, which catch up by themselves",
  resetDuringMigration: "TRYAGAIN the time cannot be reset while slots migrate to or from this shard",
  // Manual: The target did not become the leader within `election-timeout`.
  transferTimedOut: "ERR transfer timed out",
  transferOtherLeader: "ERR different node elected leader",
  // Manual: Another membership change has not finished. Try again.
  votingChangeInProgress: "ERR one voting change only",
  // Manual: The id has another length, or contains a space or a control character.
  clusterIdLength: "ERR cluster id must be 32 characters",
  // Manual: The node has a cluster, or is joining one.
  clusterAlreadyMember: "ERR Already cluster member",
  leavingAlready: "ERR this node is about to leave its cluster",
  clusterSupports: "RAFT.CLUSTER supports INIT / JOIN only",
  // Manual: The cluster has refused the node, or did not answer within `join-timeout`.
  joinFailed: "ERR failed to connect to cluster for join, please check log",
  nodeAddressInvalid: "ERR invalid node address",
  otherClusterName: "ERR this cluster has a different cluster-name",
  otherClusterId: "ERR this cluster has a different id",
  // Manual: The argument is no id. For `RAFT.TRANSFER_LEADER`, no other voter has that id.
  nodeIdInvalid: "ERR invalid node id",
  // Manual: An id is never used twice.
  nodeIdUsed: "ERR node id has already been used in this cluster",
  nodeIdUnknown: "ERR node id does not exist",
  nodeIdRemoved: "ERR node id has been removed from this cluster",
  formerMemberBootstrap:
    "ERR this node was a member of a cluster, so this command bootstraps no new one: send it CLUSTER RESET first",
  founderRefused: "ERR this node gave its bootstrap vote to another node, or is already in a cluster",
  // Manual: Promote or remove the other members first.
  lastVoter: "ERR the last voting node cannot be removed or demoted while the cluster has other members",
  nonVotingBootstrap: "ERR this node has voting no, so it can only join a cluster",
  nodeSupports: "ERR RAFT.NODE supports ADD / REMOVE / REPLACE / MOVE / PROMOTE / DEMOTE only",
  handoverPending: "TRYAGAIN a spare is taking over the vote of that node",
  transferTargetNonVoting: "ERR the target node is a non-voting replica: run RAFT.NODE PROMOTE first",
  // Manual: Without a node id, no voter could serve soon.
  transferTargetLoading: "LOADING the target node is still loading or applying its data",
  transferTargetInvalid: "ERR invalid target node id",
  invalidArgument: "ERR invalid argument",
  compactAsyncInvalid: "ERR invalid compact async value",
  snapshotFailed: "ERR the snapshot failed, please check log",
  // Manual: A node exports at most eight snapshots at a time.
  snapshotsLent: "ERR too many clients are reading snapshots, try again later",
  // Manual: The export has ended, or belongs to another node.
  snapshotNotLent: "ERR no exported snapshot has this id, or the export has expired: request a new snapshot",
  snapshotCount: "ERR count must be between 1 and 1048576",
  debugSubcommandInvalid: "ERR invalid debug subcommand",
  traceInvalid: "ERR the number of entries to trace must be between 0 and 100000",
  // Manual: `RAFT.DEBUG EXEC` got no valid data command.
  debugExecFailed: "Bad command or failed to execute",
  debugNoSuchCommand: "ERR unknown command",
} as const;
