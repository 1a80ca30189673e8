// Error replies of the suggestion commands, with RediSearch's texts. Most have no code.

const noArgument = "Expected an argument, but none provided";

export const suggestionErrors = {
  badScore: "ERR invalid score",
  noPayload: `Invalid payload: ${noArgument}`,
  unknownArgument: (word: string): string => `Unknown argument \`${word}\``,
  prefixBytes: "Invalid query length",
  prefixLength: "Invalid query",
  unknownOption: (word: string): string => `SEARCH_PARSE_ARGS Unrecognized argument: ${word}`,
  noCount: `SEARCH_PARSE_ARGS MAX: ${noArgument}`,
  badCount: "SEARCH_PARSE_ARGS MAX: Could not convert argument to expected type",
  countRange: "SEARCH_PARSE_ARGS MAX: Value is outside acceptable bounds",
} as const;
