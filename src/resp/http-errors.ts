// The error replies of the HTTP API.

export const httpErrors = {
  method: "ERR Only GET, HEAD, POST and PUT are allowed",
  methodForEvents: "ERR A stream of events needs GET, POST or PUT",
  noToken:
    "NOAUTH Send the header 'Authorization: Bearer <token>'. The token is user:password, or the default user's password",
  noPassword:
    "DENIED This user has no password, so a request must go to a loopback address or localhost, and have the header 'Authorization: Bearer none'",
  protectedMode:
    "DENIED The default user has no password and protected-mode is on, so only loopback addresses are served. Set requirepass",
  responseFormat: "ERR Upstash-Response-Format supports only json",
  encoding: "ERR Upstash-Encoding must be base64, or absent",
  bodyTooLarge: (megabytes: number): string => `ERR The request body exceeds ${megabytes} MB`,
  bodyIncomplete: "ERR The request body did not arrive completely",
  notJson: "ERR The request body is not JSON in UTF-8",
  notACommand: 'ERR A command must be a JSON array that begins with its name, such as ["GET", "key"]',
  notCommands: "ERR The request body must be a JSON array of one or more commands",
  tooManyCommands: (count: number): string => `ERR A request may have at most ${count} commands`,
  tooManyArguments: (count: number): string => `ERR A request may have at most ${count} arguments`,
  argumentType: "ERR An argument must be a string, a number or a boolean",
  loneSurrogate: "ERR An argument has an unpaired surrogate, which UTF-8 cannot represent",
  pathForm: (count: number): string =>
    `ERR A path may have at most ${count} parts. None may be empty, '.' or '..', and a backslash must be written as %5C. Send such a command as a JSON array`,
  percentEncoding: "ERR The URL has a % that is not followed by two hexadecimal digits",
  needsConnection: (name: string): string =>
    `ERR '${name}' needs a connection that keeps its state, so it is not available by HTTP. A request has its token's user and database 0, and /multi-exec runs a transaction`,
  needsOwnRequest: (name: string): string =>
    `ERR '${name}' is answered with a stream of events, so it must be the only command of its request`,
  channelName:
    "ERR Server-sent events cannot carry a channel name with a comma, a line break or invalid UTF-8",
  messageText: "ERR A message was left out because it is not valid UTF-8",
  streamEnded: "ERR The node has ended this subscription, and later messages are not sent. Subscribe again",
  notSent: "TRYAGAIN The request was not executed: the node is shutting down, or has closed this client",
  outcomeUnknown:
    "TIMEOUT The node closed this client before it had the reply. The command may have been executed",
  // Manual: See [when a node fails](http-api.md#when-a-node-fails).
  retried:
    "TIMEOUT The client has sent this command before and got no response. It may have been executed then, and was not executed again",
  notUtf8:
    "ERR The command was executed, but its reply is not valid UTF-8. To read binary data, send the header 'Upstash-Encoding: base64'",
  // Manual: Only for a large reply whose response had begun. See [the HTTP API](http-api.md).
  escapedBytes:
    "ERR The command was executed, but its reply is not valid UTF-8. The result has such bytes as U+DC80 to U+DCFF. To read binary data, send the header 'Upstash-Encoding: base64'",
} as const;
