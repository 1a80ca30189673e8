// The list of all commands. Each family's file exports its own.

import { pinCheckCommand } from "./cluster/pinning.ts";
import { prefixCheckCommand } from "./cluster/prefix-pinning.ts";
import { crossShardCommands } from "./raft/cross-shard.ts";
import type { Command } from "../engine/command.ts";
import { aclCommands } from "./acl/container.ts";
import { bitCombinationCommands } from "./bitmaps/combining.ts";
import { bitFieldCommands } from "./bitmaps/fields.ts";
import { bitSearchCommands } from "./bitmaps/searching.ts";
import { singleBitCommands } from "./bitmaps/single-bits.ts";
import { bloomAddingCommands } from "./bloom/adding.ts";
import { bloomReadingCommands } from "./bloom/reading.ts";
import { bloomTransferCommands } from "./bloom/transfer.ts";
import { countMinCountingCommands } from "./count-min/counting.ts";
import { countMinCreationCommands } from "./count-min/creation.ts";
import { cuckooChangingCommands } from "./cuckoo/changing.ts";
import { cuckooReadingCommands } from "./cuckoo/reading.ts";
import { cuckooTransferCommands } from "./cuckoo/transfer.ts";
import { tDigestChangingCommands } from "./t-digest/changing.ts";
import { tDigestEstimateCommands } from "./t-digest/estimates.ts";
import { topKAddingCommands } from "./top-k/adding.ts";
import { topKReadingCommands } from "./top-k/reading.ts";
import { clientCommands } from "./client/container.ts";
import { clusterCommands } from "./cluster/container.ts";
import { clusterScanCommands } from "./cluster/scan.ts";
import { debugCommands } from "./debug/debug.ts";
import { commandLogCommands } from "./diagnosis/commandlog.ts";
import { hotKeysCommands } from "./diagnosis/hotkeys.ts";
import { latencyCommands } from "./diagnosis/latency.ts";
import { slowLogCommands } from "./diagnosis/slowlog.ts";
import { geoMemberCommands } from "./geo/members.ts";
import { geoSearchCommands } from "./geo/searches.ts";
import { hashCounterCommands } from "./hashes/counters.ts";
import { fieldAccessCommands } from "./hashes/field-access.ts";
import { fieldExpiryCommands } from "./hashes/field-expiry.ts";
import { hashFieldCommands } from "./hashes/fields.ts";
import { hashListingCommands } from "./hashes/listing.ts";
import { jsonArithmeticCommands } from "./json/arithmetic.ts";
import { jsonArrayCommands } from "./json/arrays.ts";
import { jsonGettingCommands } from "./json/getting.ts";
import { jsonInspectionCommands } from "./json/inspection.ts";
import { jsonScalarCommands } from "./json/scalars.ts";
import { jsonSettingCommands } from "./json/setting.ts";
import { listElementCommands } from "./lists/elements.ts";
import { listMoveCommands } from "./lists/move.ts";
import { listPopCommands } from "./lists/pop.ts";
import { listPushCommands } from "./lists/push.ts";
import { listSearchCommands } from "./lists/search.ts";
import { listWaitingPopCommands } from "./lists/waiting-pops.ts";
import { hyperLogLogDebugCommands } from "./hyperloglog/debugging.ts";
import { hyperLogLogCommands } from "./hyperloglog/elements.ts";
import { configCommands } from "./server/configuration.ts";
import { connectionCommands } from "./connection.ts";
import { introspectionCommands } from "./introspection/container.ts";
import { lolwutCommands } from "./server/lolwut.ts";
import { raftCommands } from "./raft/commands.ts";
import { memoryCommands } from "./server/memory.ts";
import { monitorCommands } from "./server/monitor.ts";
import { persistenceCommands } from "./server/persistence.ts";
import { subscriptionInspectionCommands } from "./pubsub/inspection.ts";
import { subscriberReportCommands } from "./pubsub/reporting.ts";
import { publishingCommands } from "./pubsub/publishing.ts";
import { subscribingCommands } from "./pubsub/subscribing.ts";
import { replicationCommands } from "./server/replication.ts";
import { roleCommands } from "./server/roles.ts";
import { serverAdminCommands } from "./server/server-admin.ts";
import { settingsCommands } from "./server/settings.ts";
import { limitsCommands } from "./server/limits.ts";
import { evictionCommands } from "./server/eviction.ts";
import { unavailableCommands } from "./server/unavailable.ts";
import { liveImportCommands } from "./raft/live-import.ts";
import { databaseCommands } from "./keys/databases.ts";
import { expiryCommands } from "./keys/expiry.ts";
import { iterationCommands } from "./keys/iteration.ts";
import { objectCommands } from "./keys/object.ts";
import { presenceCommands } from "./keys/presence.ts";
import { relocationCommands } from "./keys/relocation.ts";
import { handoverCommands } from "./keys/handover.ts";
import { migrationCommands } from "./keys/migration.ts";
import { serializationCommands } from "./keys/serialization.ts";
import { sortCommands } from "./keys/sort.ts";
import { timeToLiveCommands } from "./keys/time-to-live.ts";
import { transactionExecutionCommands } from "./transactions/execute.ts";
import { transactionCommands } from "./transactions/session.ts";
import { requeueCommands } from "./waiting/requeue.ts";
import { unblockCommands } from "./waiting/unblock.ts";
import { waitCommands } from "./waiting/wait.ts";
import { migrationEntryCommands } from "../shard-entries/migration-entries.ts";
import { ftAggregateCommand } from "./search/aggregate.ts";
import { ftCursorCommand } from "./search/cursors.ts";
import { indexCheckCommand } from "./search/definition-changes.ts";
import { searchPartCommand } from "./search/shard-parts.ts";
import { searchDefinitionCommands } from "./search/definition.ts";
import { ftConfigCommand } from "./search/configuration.ts";
import { searchInspectionCommands } from "./search/inspection.ts";
import { ftSearchCommand } from "./search/search.ts";
import { explainCommands } from "./search/explain.ts";
import { ftHybridCommand } from "./search/hybrid.ts";
import { ftProfileCommand } from "./search/profile.ts";
import { ftSpellCheckCommand } from "./search/spell-check.ts";
import { wordListCommands } from "./search/word-lists.ts";
import { feedCommands } from "./feeds/container.ts";
import { spreadingCommands } from "../shard-entries/spreading.ts";
import { introductionCommands } from "./raft/introduction.ts";
import { shardGroupCommands } from "./raft/shard-group.ts";
import { delegatedQueryCommand } from "./search/delegation.ts";
import { relayCommands } from "./raft/relay.ts";
import { definitionEntryCommands } from "../shard-entries/definition-entries.ts";
import { shardEntryCommands } from "../shard-entries/shard-entries.ts";
import { shardedClusterEntryCommands } from "../shard-entries/sharded-cluster-entries.ts";
import { takeoverEntryCommands } from "../shard-entries/takeover-entries.ts";
import { functionCallCommands } from "./scripting/calling.ts";
import { evaluationCommands } from "./scripting/evaluation.ts";
import { functionCommands } from "./scripting/functions.ts";
import { scriptCommands } from "./scripting/scripts.ts";
import { sortedSetCombinationCommands } from "./sorted-sets/combinations.ts";
import { sortedSetCountCommands } from "./sorted-sets/counts.ts";
import { sortedSetListingCommands } from "./sorted-sets/listing.ts";
import { sortedSetMemberCommands } from "./sorted-sets/members.ts";
import { sortedSetPopCommands } from "./sorted-sets/pops.ts";
import { sortedSetOlderRangeCommands, sortedSetRangeCommands } from "./sorted-sets/ranges.ts";
import { sortedSetRemovalCommands } from "./sorted-sets/removal.ts";
import { sortedSetWaitingPopCommands } from "./sorted-sets/waiting-pops.ts";
import { sentinelCommands } from "./sentinel/container.ts";
import { streamClaimingCommands } from "./streams/claiming.ts";
import { streamDeletionCommands } from "./streams/deletion.ts";
import { streamEntryCommands } from "./streams/entries.ts";
import { streamGroupCommands } from "./streams/group-admin.ts";
import { streamIdempotencyCommands } from "./streams/idempotency.ts";
import { streamInspectionCommands } from "./streams/inspection.ts";
import { streamPendingCommands } from "./streams/pending.ts";
import { streamRangeCommands } from "./streams/ranges.ts";
import { seenCommand } from "./streams/seen-times.ts";
import { streamReadingCommands } from "./streams/reading.ts";
import { streamReleaseCommands } from "./streams/release.ts";
import { streamSettingsCommands } from "./streams/settings.ts";
import { suggestionCommands } from "./suggestions/commands.ts";
import { counterCommands } from "./strings/counters.ts";
import { setCombinationCommands } from "./sets/combinations.ts";
import { setListingCommands } from "./sets/listing.ts";
import { setMemberCommands } from "./sets/members.ts";
import { randomMemberCommands } from "./sets/random.ts";
import { throttleCommands } from "./strings/throttle.ts";
import { boundedCounterCommands } from "./strings/bounded-counter.ts";
import { comparedStringCommands } from "./strings/compared.ts";
import { getCommands } from "./strings/get.ts";
import { lcsCommands } from "./strings/lcs.ts";
import { multiKeyCommands } from "./strings/multi-key.ts";
import { rangeCommands } from "./strings/ranges.ts";
import { setCommands } from "./strings/set.ts";
import { seriesAddingCommands } from "./time-series/adding.ts";
import { seriesLabelCommands } from "./time-series/label-queries.ts";
import { seriesManagementCommands } from "./time-series/management.ts";
import { seriesReadingCommands } from "./time-series/reading.ts";

/** Every family. */
export const allCommands: readonly Command[] = [
  ...setCommands,
  ...getCommands,
  ...counterCommands,
  ...boundedCounterCommands,
  ...throttleCommands,
  ...comparedStringCommands,
  ...rangeCommands,
  ...multiKeyCommands,
  ...lcsCommands,
  ...singleBitCommands,
  ...bitSearchCommands,
  ...bitCombinationCommands,
  ...bitFieldCommands,
  ...hyperLogLogCommands,
  ...hyperLogLogDebugCommands,
  ...jsonSettingCommands,
  ...jsonGettingCommands,
  ...jsonArithmeticCommands,
  ...jsonScalarCommands,
  ...jsonArrayCommands,
  ...jsonInspectionCommands,
  ...bloomAddingCommands,
  ...bloomReadingCommands,
  ...bloomTransferCommands,
  ...cuckooChangingCommands,
  ...cuckooReadingCommands,
  ...cuckooTransferCommands,
  ...countMinCreationCommands,
  ...countMinCountingCommands,
  ...topKAddingCommands,
  ...topKReadingCommands,
  ...tDigestChangingCommands,
  ...tDigestEstimateCommands,
  ...seriesManagementCommands,
  ...seriesAddingCommands,
  ...seriesReadingCommands,
  ...seriesLabelCommands,
  ...suggestionCommands,
  ...searchDefinitionCommands,
  ftSearchCommand,
  ftAggregateCommand,
  ftCursorCommand,
  indexCheckCommand,
  searchPartCommand,
  ...searchInspectionCommands,
  ...explainCommands,
  ftHybridCommand,
  ftProfileCommand,
  ftSpellCheckCommand,
  ...wordListCommands,
  ftConfigCommand,
  ...hashFieldCommands,
  ...hashCounterCommands,
  ...hashListingCommands,
  ...setMemberCommands,
  ...setListingCommands,
  ...randomMemberCommands,
  ...setCombinationCommands,
  ...sortedSetMemberCommands,
  ...sortedSetCountCommands,
  ...sortedSetRangeCommands,
  ...sortedSetOlderRangeCommands,
  ...sortedSetRemovalCommands,
  ...sortedSetPopCommands,
  ...sortedSetWaitingPopCommands,
  ...sortedSetCombinationCommands,
  ...sortedSetListingCommands,
  ...fieldExpiryCommands,
  ...fieldAccessCommands,
  ...listPushCommands,
  ...listPopCommands,
  ...listWaitingPopCommands,
  ...listElementCommands,
  ...listSearchCommands,
  ...listMoveCommands,
  ...geoMemberCommands,
  ...geoSearchCommands,
  ...streamEntryCommands,
  ...streamRangeCommands,
  ...streamReadingCommands,
  ...streamGroupCommands,
  ...streamPendingCommands,
  ...streamClaimingCommands,
  ...streamInspectionCommands,
  ...streamDeletionCommands,
  ...streamReleaseCommands,
  ...streamIdempotencyCommands,
  ...streamSettingsCommands,
  ...presenceCommands,
  ...expiryCommands,
  ...timeToLiveCommands,
  ...relocationCommands,
  ...iterationCommands,
  ...sortCommands,
  ...databaseCommands,
  ...objectCommands,
  ...serializationCommands,
  ...subscribingCommands,
  ...publishingCommands,
  ...subscriberReportCommands,
  ...subscriptionInspectionCommands,
  ...transactionCommands,
  ...transactionExecutionCommands,
  ...requeueCommands,
  ...unblockCommands,
  seenCommand,
  ...waitCommands,
  ...evaluationCommands,
  ...scriptCommands,
  ...functionCallCommands,
  ...functionCommands,
  ...connectionCommands,
  ...clientCommands,
  ...aclCommands,
  ...introspectionCommands,
  ...configCommands,
  ...settingsCommands,
  ...evictionCommands,
  ...limitsCommands,
  ...liveImportCommands,
  ...migrationEntryCommands,
  ...definitionEntryCommands,
  ...shardEntryCommands,
  ...shardedClusterEntryCommands,
  ...takeoverEntryCommands,
  ...relayCommands,
  delegatedQueryCommand,
  ...crossShardCommands,
  pinCheckCommand,
  prefixCheckCommand,
  ...feedCommands,
  ...shardGroupCommands,
  ...spreadingCommands,
  ...introductionCommands,
  ...memoryCommands,
  ...monitorCommands,
  ...persistenceCommands,
  ...replicationCommands,
  ...roleCommands,
  ...unavailableCommands,
  ...lolwutCommands,
  ...debugCommands,
  ...slowLogCommands,
  ...commandLogCommands,
  ...hotKeysCommands,
  ...latencyCommands,
  ...serverAdminCommands,
  ...migrationCommands,
  ...handoverCommands,
  ...clusterCommands,
  ...clusterScanCommands,
  ...sentinelCommands,
  ...raftCommands,
];
