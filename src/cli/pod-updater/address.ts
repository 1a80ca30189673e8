// Addresses of pods and of the API server, which may be IPv6.

export function hostAndPort(host: string, port: string | number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
