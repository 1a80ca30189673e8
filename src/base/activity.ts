// The reply to RAFT.ACTIVITY, which is JSON: what the clients of a node and of its gateways have done in one second. Texts are byte strings.

/** A sample takes so long. */
export const sampleMs = 1000;
/** A node waits so much longer for the samples of its gateways. */
export const gatewayDelayMsMax = 1000;
/** The lengths of the lists of one process. */
export const listedMax = { keys: 20, clients: 10, slowCommands: 10 } as const;
/** Longer keys, names and commands are cut. */
export const textBytesMax = 300;

/** Who has sent a command. */
export interface ClientName {
  /** `ip:port`; "" if it is not known. */
  readonly address: string;
  /** Of CLIENT SETNAME; "" for none. */
  readonly name: string;
}

/** Some commands, their execution time, and the size of their requests and replies. */
export interface Load {
  readonly commands: number;
  readonly micros: number;
  readonly bytes: number;
}

export interface BusyClient extends ClientName, Load {
  readonly user: string;
}

/** Its client is the one that has sent most of its commands if there is one, and otherwise any of them. */
export interface BusyKey extends ClientName, Load {
  readonly key: string;
  readonly database: number;
}

export interface SlowEntry extends ClientName {
  readonly atSeconds: number;
  readonly micros: number;
  /** With its arguments. */
  readonly command: string;
}

/** Of one process. Keys and clients are ranked by their commands. */
export interface Activity {
  /** How long the sample really took. */
  readonly ms: number;
  readonly keys: readonly BusyKey[];
  readonly clients: readonly BusyClient[];
  /** Only of a gateway: a node has SLOWLOG GET. They are not limited to the sample. */
  readonly slowCommands: readonly SlowEntry[];
}

export interface GatewayActivity {
  /** As in INFO gateways. */
  readonly id: string;
  readonly address: string;
  /** Null if the gateway has not answered in time. */
  readonly activity: Activity | null;
}

export interface NodeActivity {
  readonly own: Activity;
  /** Those that report to the node. */
  readonly gateways: readonly GatewayActivity[];
}

/** An older slow command must not hide those of the present. */
const recentSeconds = 600;

/** Sorts the commands of the last ten minutes before the others, and each group by duration. */
export function slowestFirst<Entry extends Pick<SlowEntry, "atSeconds" | "micros">>(
  entries: readonly Entry[],
  wallMs: number,
): readonly Entry[] {
  const isOld = ({ atSeconds }: Entry): number => Number(wallMs / 1000 - atSeconds > recentSeconds);
  return entries.toSorted((a, b) => isOld(a) - isOld(b) || b.micros - a.micros);
}

/** A command with its arguments, as `SlowEntry` has it. */
export function commandText(args: readonly string[]): string {
  return args.join(" ").slice(0, textBytesMax);
}

/** Reads a gateway's sample. Whatever `json` is, the result has the right types and a bounded size. */
export function activityIn(json: string): Activity | null {
  return activityOf(parsed(json));
}

/** Reads the reply to RAFT.ACTIVITY; null for any other text. */
export function nodeActivityIn(json: string): NodeActivity | null {
  const fields = fieldsOf(parsed(json));
  const own = activityOf(fields["own"]);
  const gateways = listOf(fields["gateways"], Infinity).map(({ activity, address, id }) => ({
    id: textOf(id),
    address: textOf(address),
    activity: activityOf(activity),
  }));
  return own === null ? null : { own, gateways };
}

type Fields = Readonly<Record<string, unknown>>;

function activityOf(value: unknown): Activity | null {
  const { clients, keys, ms, slowCommands } = fieldsOf(value);
  if (amountOf(ms) === 0) return null;
  return {
    ms: amountOf(ms),
    keys: listOf(keys, listedMax.keys).map(busyKeyOf),
    clients: listOf(clients, listedMax.clients).map(busyClientOf),
    slowCommands: listOf(slowCommands, listedMax.slowCommands).map(slowEntryOf),
  };
}

function busyKeyOf(fields: Fields): BusyKey {
  return {
    key: textOf(fields["key"]),
    database: amountOf(fields["database"]),
    ...clientOf(fields),
    ...loadOf(fields),
  };
}

function busyClientOf(fields: Fields): BusyClient {
  return { ...clientOf(fields), user: textOf(fields["user"]), ...loadOf(fields) };
}

function slowEntryOf(fields: Fields): SlowEntry {
  const { atSeconds, command, micros } = fields;
  return {
    atSeconds: amountOf(atSeconds),
    micros: amountOf(micros),
    command: textOf(command),
    ...clientOf(fields),
  };
}

function clientOf({ address, name }: Fields): ClientName {
  return { address: textOf(address), name: textOf(name) };
}

function loadOf({ bytes, commands, micros }: Fields): Load {
  return { commands: amountOf(commands), micros: amountOf(micros), bytes: amountOf(bytes) };
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return null;
  }
}

function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null ? (value as Fields) : {};
}

function listOf(value: unknown, lengthMax: number): readonly Fields[] {
  return Array.isArray(value) ? value.slice(0, lengthMax).map(fieldsOf) : [];
}

/** A cut text ends in a remark on what is missing, so it may be somewhat longer than `textBytesMax`. */
function textOf(value: unknown): string {
  return typeof value === "string" ? value.slice(0, textBytesMax + 40).replace(/[\u0100-\uffff]/g, "?") : "";
}

function amountOf(value: unknown): number {
  return typeof value === "number" && Number.isSafeInteger(value) && value > 0 ? value : 0;
}
