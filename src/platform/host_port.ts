/** `db1:5432` or `[fd00::1]:5432`, and only the host if there is no port. */
export function formatHostPort(host: string, port: number | string | undefined): string {
  return (host.includes(":") ? `[${host}]` : host) + (port === undefined ? "" : `:${port}`);
}

/** The reverse of `formatHostPort`. Null without a host or a valid port. The host is not validated. */
export function splitHostPort(text: string): { readonly host: string; readonly port: number } | null {
  const [, ipv6, host = ipv6, port] = /^(?:\[(.+)\]|(.+)):(\d{1,5})$/.exec(text) ?? [];
  return host === undefined || Number(port) > 65_535 ? null : { host, port: Number(port) };
}
