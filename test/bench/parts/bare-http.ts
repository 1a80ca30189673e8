// The least that an HTTP server can do for the benchmark's requests: read the body, and answer. Its argument is the port.

Bun.serve({
  hostname: "127.0.0.1",
  port: Number(process.argv[2]),
  fetch: async (request) => (await request.bytes(), Response.json({ result: "OK" })),
});
