// A paused database needs `RESUME NAME` on PgBouncer's console. guard.sh runs this text with `node -e`, and passes the
// socket path and the database names. It implements the wire protocol itself and loads only built-in modules, because
// the installed package may have been replaced since the agent started.

const [path, ...names] = process.argv.slice(1);

/** @type {(type: string, text: string) => Buffer} */
const framed = (type, text) => {
  const body = Buffer.from(`${text}\0`);
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length + 4);
  return Buffer.concat([Buffer.from(type), length, body]);
};

const socket = require("node:net").connect(path);
socket.setTimeout(10_000, () => process.exit(1));
// The StartupMessage of protocol 3.0, which has no type.
socket.write(framed("", ["\0\x03\0\0user", "pgbouncer", "database", "pgbouncer", ""].join("\0")));

let received = "";
socket.on("data", (bytes) => {
  received += bytes.toString("latin1");
  // ReadyForQuery also follows an error, so a database that is gone does not keep the others paused.
  if (!received.endsWith("Z\0\0\0\x05I")) return;
  received = "";
  if (names.length === 0) process.exit(0);
  socket.write(framed("Q", `RESUME ${names.shift()}`));
});
