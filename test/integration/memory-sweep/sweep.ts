// Runs commands on one kind of data, and lists the calls after which a process was gone or the cluster did not work. After such a call it
// continues from the saved data.

import { isForScripts } from "../../../src/engine/command.ts";
import { range } from "../../commands/growth/stored.ts";
import { callsOf, dataCommands, hugeCount } from "./calls.ts";
import { idAt, memberAt, smallSize } from "./data.ts";
import { FilledCluster, isError, keyAt, newKeyAt } from "./filled-cluster.ts";

/** Redis refuses no call of a script that has written. Such a script also runs its reads on every replica. */
const script = "redis.call('DEL', 'none') return redis.call(unpack(ARGV))";
/** The same for many calls of `ARGV[1]` arguments each. It fails if all of them do. */
const loopScript = `redis.call('DEL', 'none')
  local length, result = tonumber(ARGV[1]), nil
  for at = 2, #ARGV, length do
    local reply = redis.pcall(unpack(ARGV, at, at + length - 1))
    if type(reply) ~= 'table' or not reply.err then result = 1 elseif result ~= 1 then result = reply end
  end
  return result`;
/** After the first batch. Near the limit, each script has an entry of its own. */
const callsPerScript = 20;
const exitDelayMs = 500;
/** Of the generated calls of a command that take longer, only the slowest is repeated in the other modes and on fuller nodes. */
const slowCallMs = 250;
const firstBatchSize = 100;
const batchSize = 1000;
/** A call for single elements of the large value is repeated at least so often. */
const elementsMin = 20_000;
/** A call without keys is repeated at most so often, with other words each time. */
const keylessCallsMax = 30_000;
/** A write is repeated over all keys if that could use up the memory, were its data to take so many times their counted size. */
const uncountedFactor = 3;
const savedGrowthFactor = 1.05;

const isWrite = (name) => dataCommands.get(name).effects !== undefined;

/** What the connections send for a batch of calls. The first batch is one pipeline. */
function listsOf(calls, mode, isFirst) {
  if (isFirst) return [mode === "script" ? calls.map((call) => ["EVAL", script, "0", ...call]) : calls];
  if (mode === "direct") return calls.map((call) => [call]);
  const groups = Object.values(Object.groupBy(calls, (_, at) => Math.floor(at / callsPerScript)));
  return groups.map((group) => [["EVAL", loopScript, "0", `${calls[0].length}`, ...group.flat()]]);
}

export class Sweep {
  readonly offenders = [];
  readonly #options;
  readonly #cluster;
  readonly #filled;
  /** By command, how long each generated call took when it first ran. */
  readonly #durations = new Map();
  #share = 0;
  #isFullest = false;
  /** The saved data have to be restored before the next call. */
  #isSpoiled = false;

  /** As for `FilledCluster`, with the options `modes`, `hasAllOptions` and `isTraced`. */
  constructor(cluster, options) {
    this.#options = options;
    this.#cluster = cluster;
    this.#filled = new FilledCluster(cluster, options);
  }

  /** `shares` are how full the nodes are, in ascending order. */
  async run(names, shares) {
    const filled = this.#filled;
    for (const share of shares) {
      this.#share = share;
      this.#isFullest = share === shares.at(-1);
      if (!(await this.#watch("filling", () => this.#fill().then(() => filled.save())))) return;
      for (const name of names.toSorted((a, b) => isWrite(a) - isWrite(b)))
        // Scripts differ from direct calls in what they may do on nodes that are full.
        for (const mode of this.#options.modes)
          if (mode === "direct" || (this.#isFullest && isForScripts(dataCommands.get(name)))) {
            // Nodes that cannot load their saved data would fail before every command.
            if (!(await this.#watch(`filling before ${name}`, () => this.#fill()))) return;
            await this.#runCommand(name, mode);
          }
      await this.#watch("digests and deletions", async () => {
        await this.#fill();
        await this.#spoil();
        await filled.checkDeletions();
      });
    }
  }

  async #fill() {
    const filled = this.#filled;
    const wasSpoiled = this.#isSpoiled;
    if (wasSpoiled) await filled.restore();
    this.#isSpoiled = false;
    const { size } = filled;
    await filled.fill(this.#share);
    // New processes have memory for more data, which the next ones need not store again.
    if (wasSpoiled && filled.size > savedGrowthFactor * size) await filled.save();
  }

  /** Restoring the data takes seconds, so a call that uses them up is the command's last, unless the next is one of calls.ts. */
  async #runCommand(name, mode) {
    const { hasAllOptions, kind, isLarge } = this.#options;
    const hasKeys = dataCommands.get(name).keySpecs.length > 0;
    const isFirstRun = !this.#durations.has(name);
    const durations = this.#durations.getOrInsert(name, []);
    let isUsedUp = false;
    const calls = callsOf(name, kind, isLarge || !hasKeys ? this.#filled.size : smallSize, hasAllOptions);
    for (const [at, args] of calls.entries()) {
      if ((isLarge ? /<at>/ : /<member>|<id>/).test(args.join(" "))) continue;
      const isGenerated = args[0] === args[0].toLowerCase();
      if (isUsedUp && isGenerated) return;
      if (isGenerated && durations[at] > slowCallMs && durations.some((ms) => ms > durations[at])) continue;
      const startMs = performance.now();
      const call = { name, mode, args };
      const work = async () => {
        if (isUsedUp) await this.#fill();
        const outcome = await (isLarge ? this.#onLargeValue(call) : this.#onSmallKeys(call));
        isUsedUp ||= outcome.isUsedUp;
        return `${outcome.count} calls, ${outcome.error?.slice(0, 70) ?? "accepted"}`;
      };
      if (!(await this.#watch(`${mode}: ${JSON.stringify(args.join(" ").slice(0, 100))}`, work))) return;
      if (isFirstRun && isGenerated) durations[at] = performance.now() - startMs;
    }
  }

  async #onLargeValue(call) {
    const filled = this.#filled;
    const bytes = await filled.valueBytes();
    const outcome = await this.#repeat(
      call,
      /<member>|<id>/.test(call.args.join(" ")) ? filled.size : 1,
      await this.#growthCheck(elementsMin),
    );
    await filled.send([
      ["RENAMENX", "new", "key"],
      ["DEL", "new", "huge"],
    ]);
    // Later commands need the stream's group.
    const isUsedUp =
      call.name === "xgroup|destroy" ||
      filled.hasApproachedLimit ||
      Math.abs((await filled.valueBytes()) - bytes) > bytes / 20;
    if (isUsedUp) await this.#spoil();
    return { ...outcome, isUsedUp };
  }

  async #onSmallKeys(call) {
    const filled = this.#filled;
    const mayFill = await this.#growthCheck(0);
    const hasKeys =
      dataCommands.get(call.name).keySpecs.length > 0 && call.args.some((word) => /^(key|new)$/.test(word));
    const isEach = call.args.join(" ").includes("<at>");
    // A negative count makes the reply as large for one small key as for a large value.
    const isRepeated = (hasKeys || isEach) && !call.args.includes(hugeCount);
    const countMax = hasKeys ? filled.size : Math.min(filled.size, keylessCallsMax);
    const outcome = await this.#repeat(call, isRepeated ? countMax : 1, mayFill);
    if (!isWrite(call.name)) return { ...outcome, isUsedUp: false };
    const [exists] = await filled.send([
      ["EXISTS", keyAt(filled.to - 1)],
      ["DEL", "huge"],
    ]);
    const isLong = outcome.count > firstBatchSize;
    if (exists.value === 0 || isLong) await this.#spoil();
    else if (hasKeys && outcome.isAccepted) await filled.discard(outcome.count);
    return { ...outcome, isUsedUp: this.#isSpoiled };
  }

  /**
   * Returns whether the calls from now on could use up the memory, if they went on over all keys or elements as the first `count` did. From
   * `measuredCountMin` calls on, the growth of the process counts too. If they could, strings take most of the free memory, which is quicker.
   */
  async #growthCheck(measuredCountMin) {
    const filled = this.#filled;
    const cgroup = this.#cluster.site.cgroups.n1;
    const [dataBytes, usedBytes] = [await filled.dataBytes(), cgroup.usedBytes];
    const leftBytes = (this.#options.megabytes - this.#options.occupiedMegabytes) * 2 ** 20 - usedBytes;
    return async (count) => {
      const countedBytes = ((await filled.dataBytes()) - dataBytes) * uncountedFactor;
      const measuredBytes = measuredCountMin === 0 ? 0 : cgroup.usedBytes - usedBytes;
      const grownBytes = Math.max(countedBytes, measuredBytes);
      if (count < measuredCountMin) return true;
      if (!filled.hasApproachedLimit && (grownBytes / count) * filled.size <= leftBytes) return false;
      await filled.approachLimit();
      return true;
    };
  }

  /** Sends the call up to `countMax` times, until a whole batch is refused or `isWorthMore(count)` says no. */
  async #repeat({ name, mode, args }, countMax, isWorthMore) {
    const filled = this.#filled;
    const { isLarge } = this.#options;
    const source = name.startsWith("function") ? ["FUNCTION", "DUMP"] : ["DUMP", isLarge ? "key" : "other"];
    const [dump] = args.includes("<dump>") ? await filled.send([source]) : [];
    const argsAt = (at) => {
      const words = isLarge
        ? { "<member>": memberAt(at), "<id>": idAt(at) }
        : { key: keyAt(at), new: newKeyAt(at) };
      return args.map((word) =>
        word === "<dump>" ? dump.text : (words[word] ?? word.replace("<at>", memberAt(at))),
      );
    };
    const outcome = { count: 0, error: undefined, isAccepted: false };
    do {
      const length = Math.min(countMax - outcome.count, outcome.count === 0 ? firstBatchSize : batchSize);
      const calls = range(length, (at) => argsAt(filled.from + outcome.count + at));
      const replies = await this.#cluster.spread(listsOf(calls, mode, outcome.count === 0));
      outcome.count += length;
      outcome.error = replies.findLast(isError)?.text;
      if (replies.every(isError)) break;
      outcome.isAccepted = true;
    } while (outcome.count < countMax && (await isWorthMore(outcome.count)));
    return outcome;
  }

  async #spoil() {
    this.#isSpoiled = true;
    await this.#cluster.compare();
  }

  /** False if `work` has failed or a process is gone. */
  async #watch(what, work) {
    const { kind, isLarge, isTraced } = this.#options;
    const title = `${isLarge ? "large" : "small"} ${kind}, ${100 * this.#share} % full, ${what}`;
    const startMs = performance.now();
    let problem = null;
    const note = await work().catch((error) => void (problem = error));
    // A process closes its connections before its exit is known.
    if (problem !== null) await Bun.sleep(exitDelayMs);
    const { lost, site } = this.#cluster;
    if (lost.length > 0) problem = `lost ${lost.join(", ")}`;
    const peaks = Object.values(site.takePeaks()).join(" ");
    if (isTraced)
      console.log(
        `${Math.round(performance.now() - startMs)} ms, ${peaks} MB, ${title}: ${note ?? this.#filled.size}`,
      );
    if (problem === null) return true;
    this.offenders.push(`${title}: ${problem}`);
    console.error(`OFFENDER ${this.offenders.at(-1)}`);
    this.#isSpoiled = true;
    return false;
  }
}
