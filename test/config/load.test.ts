import { expect, test } from "bun:test";
import { firstUsers } from "../../src/commands/acl/first-users.ts";
import { ConfigError } from "../../src/config/config-error.ts";
import { parseArguments } from "../../src/config/load.ts";
import { served, surroundingsOf } from "./in-memory-files.ts";

test("a flag goes before the environment, that before the file, that before the default", () => {
  const file = { "v.conf": "timeout 1\nmaxclients 1\ncluster-announce-port 1\n" };
  const env = { VLOT_TIMEOUT: "2", VLOT_MAXCLIENTS: "2" };
  const { config, configFile, warnings } = served(["v.conf", "--timeout", "3"], file, env);
  expect([config.get("timeout"), config.get("maxclients"), config.get("cluster-announce-port")]).toEqual([
    3, 2, 1,
  ]);
  expect(config.origin("timeout")).toEqual({ kind: "flag", detail: "--timeout" });
  expect(config.origin("maxclients")).toEqual({ kind: "environment", detail: "VLOT_MAXCLIENTS" });
  expect(config.origin("cluster-announce-port")).toEqual({ kind: "file", detail: "v.conf:3" });
  expect(config.origin("port")).toEqual({ kind: "default", detail: "" });
  expect([configFile, warnings]).toEqual(["v.conf", []]);
});

const flags: readonly (readonly [what: string, argv: readonly string[], pattern: string, text: string])[] = [
  ["digits stay text", ["--requirepass", "007"], "requirepass", "007"],
  ["hexadecimal stays text", ["--requirepass", "0x10"], "requirepass", "0x10"],
  ["a dotted name is one name", ["--raft.follower-proxy", "yes"], "follower-proxy", "yes"],
  ["= joins name and value", ["--raft.id=12"], "id", "12"],
  ["only the first = counts", ["--requirepass=a=b"], "requirepass", "a=b"],
  ["a value may begin with a dash", ["--requirepass", "-abc"], "requirepass", "-abc"],
  ["a value may begin with two after =", ["--requirepass=--abc"], "requirepass", "--abc"],
  ["a value may be a short flag", ["--requirepass", "-h"], "requirepass", "-h"],
  ["a value may be empty", ["--requirepass", ""], "requirepass", ""],
  ["a value may be empty after =", ["--requirepass="], "requirepass", ""],
  ["a value may hold line ends", ["--requirepass", "a\nb"], "requirepass", "a\nb"],
  ["the words true and false are text", ["--requirepass", "false"], "requirepass", "false"],
  ["a boolean alone is yes", ["--follower-proxy", "--port", "1"], "follower-proxy", "yes"],
  ["lists take several words", ["--bind", "127.0.0.1", "-::1"], "bind", "127.0.0.1 -::1"],
  ["names are known in any case", ["--TimeOut", "5"], "timeout", "5"],
  ["the last of two counts", ["--timeout", "5", "--timeout", "6"], "timeout", "6"],
  ["join adds up", ["--join", "a:1", "--join=b:2,c:3"], "join", "a:1,b:2,c:3"],
  ["text beyond ASCII is UTF-8", ["--requirepass", "é"], "requirepass", "\xc3\xa9"],
];

test.each(flags)("on the command line %s", (_, argv, name, text) => {
  expect(served(argv).config.getMatching([name])).toEqual([[name, text]]);
});

const bad: readonly (readonly [argv: readonly string[], message: string])[] = [
  [["--electoin-timeout", "5"], "unknown flag --electoin-timeout (did you mean '--election-timeout'?)"],
  [["--raft.qourum-reads"], "unknown flag --raft.qourum-reads (did you mean '--raft.quorum-reads'?)"],
  [["--hepl"], "unknown flag --hepl (did you mean '--help'?)"],
  [["--frobnicate", "9"], "unknown flag --frobnicate"],
  [["--__proto__", "x"], "unknown flag --__proto__"],
  [["--constructor.prototype.x", "1"], "unknown flag --constructor.prototype.x"],
  [["--no-follower-proxy"], "unknown flag --no-follower-proxy: write --follower-proxy no"],
  [["-p", "7000"], "unknown flag -p: flags begin with two dashes"],
  [["--"], "unknown flag --: flags begin with two dashes"],
  [["--port=1", "x"], "unexpected argument 'x'"],
  [["a.conf", "b.conf"], "unexpected argument 'b.conf'"],
  [["--port"], "--port: needs a value"],
  [["--port", "1", "2"], "--port: takes one value, not 2"],
  [
    ["--port", "70000"],
    "--port: '70000' is not valid for 'port': argument must be between 0 and 65535 inclusive",
  ],
  [
    ["--raft.log-fsync", "on"],
    "--log-fsync: 'on' is not valid for 'log-fsync': argument must be 'yes' or 'no'",
  ],
  [
    ["--loglevel", "loud"],
    "--loglevel: 'loud' is not valid for 'loglevel': argument(s) must be one of the following: debug, verbose, notice, warning, nothing",
  ],
  [
    ["--tls-allowlist", "ann"],
    "--tls-allowlist: 'tls-allowlist' cannot be used: any certificate signed by a CA in tls-ca-cert-file is accepted",
  ],
  [
    ["--unixsocketperm", "780"],
    "--unixsocketperm: '780' is not valid for 'unixsocketperm': argument couldn't be parsed as an octal number",
  ],
  [
    ["--unixsocketperm", "1777"],
    "--unixsocketperm: '1777' is not valid for 'unixsocketperm': argument must be between 0 and 777 inclusive",
  ],
  [
    ["--port", "0", "--unixsocket", "/run/vlot.sock"],
    "port 0 with a unixsocket disables TCP, but nodes need TCP: set a port, and bind 127.0.0.1",
  ],
  [
    ["--init", "--join", "a"],
    "init bootstraps a new cluster and join joins an existing one: give only one of them",
  ],
  [
    ["--bootstrap-expect", "2", "--join", "a,b,c,d"],
    "bootstrap-expect 2 is not a majority of the 4 addresses in join: two separate clusters could form",
  ],
  [["--bootstrap-expect", "3"], "bootstrap-expect needs join, the addresses of the nodes to expect"],
  [
    ["--standalone", "yes", "--cluster-enabled", "yes"],
    "standalone yes implies cluster-enabled no, but --cluster-enabled sets it to yes: remove one of them",
  ],
];

test.each(bad)("%j is refused with exit status 2", (argv, message) => {
  const error = failureOf(() => served(argv, { "a.conf": "", "b.conf": "" }));
  expect(error.message).toBe(message);
  expect(error.exitStatus).toBe(2);
});

const badFiles: readonly (readonly [text: string, message: string])[] = [
  ["port 1\n\nprot 2\n", "v.conf, line 3: unknown option 'prot' (did you mean 'port'?)"],
  [
    "port 99999",
    "v.conf, line 1: '99999' is not valid for 'port': argument must be between 0 and 65535 inclusive",
  ],
  ["port 1 2", "v.conf, line 1: 'port' takes one value, not 2"],
  ["port", "v.conf, line 1: 'port' takes one value, not 0"],
  ['requirepass "abc', "v.conf, line 1: unbalanced quotes"],
  ['requirepass "abc"d', "v.conf, line 1: unbalanced quotes"],
  ["include", "v.conf, line 1: include needs one path"],
  [
    "include gone.conf",
    "v.conf, line 1: cannot read the configuration file 'gone.conf': ENOENT: no such file or directory, open 'gone.conf'",
  ],
  ["# x\ninclude other.conf", "other.conf, line 2: unknown option 'b'"],
  ["rename-command FLUSHALL", "v.conf, line 1: 'rename-command' takes a command and its new name"],
  ["user ann on secret", "v.conf, line 1: user 'ann': Error in ACL SETUSER modifier 'secret': Syntax error"],
  ["user ann on\nuser ann off", "v.conf, line 2: user 'ann': is defined twice"],
  [
    "dir /d\naclfile gone.acl",
    "v.conf, line 2: cannot read the aclfile '/d/gone.acl', so its users and permissions are unknown: ENOENT: no such file or directory, open '/d/gone.acl'",
  ],
  ["aclfile /d/users.acl", "/d/users.acl, line 2: each line must begin with 'user' and a name"],
  [
    "user ann on\naclfile /d/good.acl",
    "v.conf, line 1: define users either in this file or in the aclfile, not in both (as in Redis)",
  ],
  ["\xff\xfep\0o\0r\0t\0", "the configuration file 'v.conf' is in UTF-16: save it as UTF-8"],
  [
    "# a\rport 1\r",
    "the configuration file 'v.conf' has CR line endings: save it with LF or CRLF line endings",
  ],
  [
    'port x\nfoo 1\nbind "a\ntls-allowlist 1\ninclude other.conf',
    [
      "v.conf, line 3: unbalanced quotes",
      "v.conf, line 1: 'x' is not valid for 'port': argument couldn't be parsed into an integer",
      "v.conf, line 2: unknown option 'foo'",
      "other.conf, line 2: unknown option 'b'",
      "v.conf, line 4: 'tls-allowlist' cannot be used: any certificate signed by a CA in tls-ca-cert-file is accepted",
    ].join("\n"),
  ],
];

const otherFiles = { "other.conf": "\nb 1", "/d/users.acl": "user a on\n# b", "/d/good.acl": "user b on" };

test.each(badFiles)("the file %j is refused with exit status 1", (text, message) => {
  const error = failureOf(() => served(["v.conf"], { ...otherFiles, "v.conf": text }));
  expect(error.message).toBe(message);
  expect(error.exitStatus).toBe(1);
});

test("standalone yes stands for two options", () => {
  const { config } = served(["--standalone", "yes", "--follower-mode", "standalone"]);
  expect([config.get("follower-proxy"), config.get("cluster-enabled")]).toEqual(["standalone", false]);
  expect(served(["--standalone", "yes"]).config.get("follower-mode")).toBe("standalone");
});

test("a file that includes itself is refused", () => {
  const error = failureOf(() => served(["v.conf"], { "v.conf": "port 1\ninclude v.conf" }));
  expect(error.message).toBe("v.conf, line 2: includes are nested more than 16 deep");
});

test("files that include each other many times over end", () => {
  const twice = { "v.conf": "include a.conf\n".repeat(60), "a.conf": "include b.conf\n".repeat(60) };
  const error = failureOf(() => served(["v.conf"], { ...twice, "b.conf": "port 1\n".repeat(60) }));
  expect(error.message).toContain("more than 100000 directives");
});

test("a file may include others, by pattern too, and quote its values", () => {
  const files = {
    "v.conf": "\n# comment\nINCLUDE conf.d/*\nPort 7 \r\n\tinclude none/*\n",
    "conf.d/1.conf": `requirepass "a b\\x41\\"'"\nbind 1.2.3.4 ::1\nraft.follower-proxy yes`,
    "conf.d/2.conf": "client-output-buffer-limit pubsub 1 1 1\nclient-output-buffer-limit normal 2 2 2\n",
  };
  const { config } = served(["v.conf"], files);
  expect(config.get("port")).toBe(7);
  expect(config.get("requirepass")).toBe(`a bA"'`);
  expect(config.get("bind")).toEqual(["1.2.3.4", "::1"]);
  expect(config.get("follower-mode")).toBe("proxy");
  expect(config.text("client-output-buffer-limit")).toBe(
    "normal 2 2 2 slave 268435456 67108864 60 pubsub 1 1 1",
  );
});

test("whatever saved the file, it says the same", () => {
  const lines = ["timeout 7", "maxclients\t5", 'requirepass "a b"'];
  for (const text of [
    lines.join("\r\n"),
    `\xef\xbb\xbf${lines.join("\n")}\n\n`,
    ` ${lines.join(" \t\n  ")}`,
  ]) {
    const { config } = served(["v.conf"], { "v.conf": text });
    expect([config.get("timeout"), config.get("maxclients"), config.get("requirepass")]).toEqual([
      7,
      5,
      "a b",
    ]);
  }
});

test("relative paths begin where dir has led, as in Redis", () => {
  const files = {
    "/etc/v.conf": "dir /data\ninclude more.conf\naclfile a.acl",
    "/data/more.conf": "timeout 7",
  };
  const { config } = served(["/etc/v.conf"], { ...files, "/data/a.acl": "user ann off" });
  expect(config.get("timeout")).toBe(7);
  expect(config.getMatching(["aclfile"])).toEqual([["aclfile", "a.acl"]]);
  expect(config.firstUsers.definitions.map(([name]) => name)).toEqual(["ann"]);
});

test("a flag goes before the file for what has no place here, too", () => {
  const argv = ["v.conf", "--io-threads", "1", "--daemonize", "no", "--aclfile", ""];
  const files = { "v.conf": "io-threads 4\ndaemonize yes\naclfile gone.acl\nhz 010" };
  expect(served(argv, files).warnings).toEqual([]);
  expect(served(["v.conf"], { "v.conf": "io-threads 4\n" }).warnings).toEqual([
    "no effect: io-threads (vlot's process model differs from that of Redis)",
  ]);
});

test("a setting as servers have it when nobody says anything needs no word", () => {
  const text = [
    "auto-aof-rewrite-min-size 64mb",
    "repl-diskless-sync no",
    "lazyfree-lazy-user-del yes",
    "appendonly no",
    "search-workers 0",
    "ts-num-threads 8",
    "oom-score-adj-values 0 200 801",
  ].join("\n");
  expect(served(["v.conf"], { "v.conf": text }).warnings).toEqual([
    "no effect: ts-num-threads (queries on time series use no threads of their own)",
    "no effect: oom-score-adj-values (vlot's process model differs from that of Redis)",
  ]);
});

test("- is standard input, which cannot be rewritten", () => {
  const { config, configFile } = served(["-"], { "/dev/stdin": "port 7\n" });
  expect([config.get("port"), configFile]).toEqual([7, null]);
});

test("a misspelt subcommand is recognised", () => {
  const error = failureOf(() => served(["dmeo"]));
  expect(error.message).toEndWith("open 'dmeo' (did you mean 'demo'?)");
  expect(error.exitStatus).toBe(2);
});

test("a subcommand gets the rest of the line as it is", () => {
  expect(parseArguments(["demo", "--nodes", "5", "-x"], surroundingsOf({}))).toEqual({
    kind: "subcommand",
    name: "demo",
    args: ["--nodes", "5", "-x"],
  });
});

test.each([
  [["--help"], "help"],
  [["-h"], "help"],
  [["--port", "1", "--help"], "help"],
  [["--version"], "version"],
  [["-v"], "version"],
] as const)("%j asks for %s", (argv, kind) => {
  expect(parseArguments(argv, surroundingsOf({}))).toEqual({ kind });
});

test("--print-config still checks everything", () => {
  expect(served(["--print-config", "--port", "1"]).kind).toBe("print-config");
  expect(failureOf(() => served(["--print-config", "--port", "x"])).code).toBe("BAD_VALUE");
});

test("settings without effect are accepted, with one warning for each reason", () => {
  const { warnings } = served(["v.conf", "--loadmodule", "/redisraft.so", "a", "b"], {
    "v.conf": "save 900 1\nappendonly yes\nhz 10\nraft.log-max-cache-size 1mb\nsave 60 1\nmaxmemory 0\n",
  });
  expect(warnings).toEqual([
    "no effect: save (every acknowledged write is in the Raft log on disk, and snapshots are made as the log grows)",
    "no effect: log-max-cache-size (entries are read from the memory-mapped log, so there is no entry cache)",
    "no effect: loadmodule (vlot loads no modules, and needs none: RedisRaft's commands and options are built in)",
  ]);
});

test("doubtful things are warned of", () => {
  const env = {
    VLOT_PROT: "1",
    VLOT_PORT: "tcp://10.0.0.1:6379",
    VLOT_SERVICE_HOST: "x",
    VLOT_PORT_6379_TCP: "x",
  };
  const { config, warnings } = served(
    ["--timeout", "1", "--timeout", "2", "--request-timeout", "900"],
    {},
    env,
  );
  expect(config.get("port")).toBe(6379);
  expect(warnings).toEqual([
    "environment variable VLOT_PROT is not an option of vlot (did you mean VLOT_PORT?)",
    "VLOT_PORT='tcp://10.0.0.1:6379' looks like a Kubernetes service link and is ignored",
    "--timeout is given 2 times: the last value, '2', is used",
    "request-timeout (900 ms) is more than half of election-timeout (1000 ms): one late heartbeat can trigger an election",
  ]);
});

test("a bad environment variable is named", () => {
  const error = failureOf(() => served([], {}, { VLOT_LOG_FSYNC: "perhaps" }));
  expect(error.message).toBe(
    "environment variable VLOT_LOG_FSYNC: 'perhaps' is not valid for 'log-fsync': argument must be 'yes' or 'no'",
  );
  expect(error.exitStatus).toBe(1);
});

function failureOf(run: () => unknown): ConfigError {
  try {
    run();
  } catch (error) {
    if (error instanceof ConfigError) return error;
    throw error;
  }
  throw new Error("nothing was thrown");
}

test("a line of a file keeps bytes that only other alphabets count as blanks, and blanks that end no word", () => {
  const file = { "v.conf": " \trequirepass voil\xc3\xa0\r\ncluster-name a\vb\n\xa0" };
  expect(() => served(["v.conf"], file)).toThrow("line 3: unknown option '?'");
  const { config } = served(["v.conf"], { "v.conf": file["v.conf"].slice(0, -1) });
  expect(config.get("requirepass")).toBe("voil\xc3\xa0");
  expect(config.get("cluster-name")).toBe("a\vb");
});

test("a comment may follow the values of an option, and a single value may begin with #", () => {
  const text =
    "join 127.0.0.1:6379 # first\nbind 127.0.0.1 #local only\ntimeout 5 # s\nrequirepass #word # old\n";
  const { config } = served(["v.conf"], { "v.conf": text });
  const names = ["join", "bind", "timeout", "requirepass"] as const;
  expect(names.map((name) => config.text(name))).toEqual(["127.0.0.1:6379", "127.0.0.1", "5", "#word"]);
  for (const flag of ["--join", "--bind"])
    expect(() => served([flag, "127.0.0.1 #x"])).toThrow("is not valid for");
});

test("messages show the UTF-8 of a file as text", () => {
  const bytes = (text: string): string => Buffer.from(text).toString("latin1");
  const files = { "v.conf": bytes("größe 1\naclfile /d/u.acl"), "/d/u.acl": bytes("user zoë on +gét") };
  const load = (): unknown => parseArguments(["v.conf"], { ...surroundingsOf(files), readUsers: firstUsers });
  expect(load).toThrow("unknown option 'größe'");
  expect(load).toThrow(/user 'zoë': .*'\+gét'/);
});
