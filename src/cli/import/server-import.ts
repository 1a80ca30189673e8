// Takes the data of a running Redis or Valkey, as one of its replicas. Of a Redis Cluster each master has the keys of its own slots, so
// all are asked, one after the other. A server that refuses replicas is copied key by key.

import { formatAddress } from "../../config/parse-value.ts";
import { keySlot } from "../../base/key-slot.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { clusterView, isOneOfMany } from "./cluster-view.ts";
import { sourceNetwork } from "../encryption.ts";
import type { Progress } from "../progress.ts";
import { RedisSourceError } from "./import-errors.ts";
import { DataImport, type Imported } from "./rdb-import.ts";
import { downloadRdb } from "./redis-source.ts";
import { type RedisAddress, shownAddress } from "./redis-address.ts";
import { scannedRecords, scanWarning } from "./scanned-records.ts";

/** Takes all data at `source`, or those of the cluster that it belongs to. Throws RedisSourceError or RdbError. */
export async function importServer(source: RedisAddress, progress: Progress): Promise<Imported> {
  const { address, login, database } = source;
  const data = new DataImport(database);
  const isCluster = await isOneOfMany(address, login);
  if (isCluster === true) await importCluster(data, source, progress);
  else await download({ data, source, progress });
  if (isCluster === null)
    data.findings.push(
      "WARNING: this user may not run INFO: if the server is a node of a Redis Cluster, the keys of the other masters are missing",
    );
  return data.finish(shownAddress(source));
}

async function importCluster(data: DataImport, source: RedisAddress, progress: Progress): Promise<void> {
  const { address, login } = source;
  const view = await clusterView(address, login);
  for (const master of view.masters) {
    const isWanted = (key: string): boolean => view.owners[keySlot(key)] === master;
    await download({ data, source: { ...source, address: master.address }, isWanted, progress });
  }
  if ((await clusterView(address, login)).text !== view.text)
    throw new RedisSourceError(
      "UNSETTLED",
      "slots moved between the masters during the import: import again",
    );
  const addresses = view.masters.map((master) => formatAddress(master.address));
  data.findings.push(`Imported from all masters of the cluster: ${addresses.join(", ")}`);
  if (view.unserved > 0)
    data.findings.push(
      `WARNING: ${view.unserved} slots of the source have no master, so their keys are missing`,
    );
}

interface MasterDownload {
  readonly data: DataImport;
  readonly source: RedisAddress;
  /** Whether a key is to be taken; left out for all. */
  readonly isWanted?: (key: string) => boolean;
  readonly progress: Progress;
}

async function download({ data, source, isWanted, progress }: MasterDownload): Promise<void> {
  const { address, login } = source;
  try {
    data.running.begin(isWanted === undefined ? {} : { isWanted });
    await downloadRdb({
      network: sourceNetwork,
      clock: systemClock,
      address,
      login,
      receive: (chunk) => data.push(chunk),
      progress: (received, total) => progress.show(received, total),
    });
    data.running.finish();
  } catch (error) {
    if (!(error instanceof RedisSourceError) || error.code !== "NO_REPLICATION") throw error;
    const warn = (line: string): void => void data.findings.push(line);
    warn(scanWarning(source));
    for await (const records of scannedRecords(source, progress, warn))
      for (const record of records) data.running.put(record);
  } finally {
    progress.clear();
  }
}
