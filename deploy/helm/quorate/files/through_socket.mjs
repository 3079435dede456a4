// Runs a libpq client, given as the arguments, on the primary's private Unix socket, to which postgres.hba does not apply.
// Each connection is relayed by a process in the primary's pod, as with kubectl exec.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { get } from "node:https";
import { createServer, isIPv6 } from "node:net";

const { DATA_PODS, PRIVATE_SOCKET, KUBERNETES_SERVICE_HOST: apiHost, KUBERNETES_SERVICE_PORT: apiPort } = process.env;
const RELAY = `const socket = net.connect(process.argv[1]).on("close", () => process.stdin.destroy());
  process.stdin.pipe(socket).pipe(process.stdout)`;
/** The first byte of each message of the exec protocol. */
const CHANNEL = { stdin: 0, stdout: 1, status: 3 };

const account = (file) => readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${file}`, "utf8").trim();
const namespace = account("namespace");

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

async function requirePrimary(pod) {
  const [url, signal] = [`${pod}.${namespace}.svc:8008/primary`, AbortSignal.timeout(10_000)];
  let { status } = await fetch(`http://${url}`, { signal });
  // The sidecar requires HTTPS. Its response only selects one of our pods, so any certificate will do.
  if (status === 403) {
    const [response] = await once(get(`https://${url}`, { signal, rejectUnauthorized: false }), "response");
    status = response.destroy().statusCode;
  }
  if (status !== 200) throw new Error(`${pod} is not the primary`);
  return pod;
}

function relay(client, pod) {
  const query = new URLSearchParams({ container: "quorate", stdin: true, stdout: true, stderr: true });
  for (const word of ["node", "-e", RELAY, PRIVATE_SOCKET]) query.append("command", word);
  const api = `wss://${isIPv6(apiHost) ? `[${apiHost}]` : apiHost}:${apiPort}/api/v1`;
  const exec = new WebSocket(`${api}/namespaces/${namespace}/pods/${pod}/exec?${query}`, {
    protocols: ["v4.channel.k8s.io"],
    headers: { authorization: `Bearer ${account("token")}` },
  });
  exec.binaryType = "arraybuffer";
  exec.onerror = ({ message }) =>
    fail(`could not exec in pod ${pod}: ${message}\nHint: permit pods/exec, or admit postgres in postgres.hba.`);
  exec.onopen = () => {
    // From here on, the client reports a broken connection.
    exec.onerror = null;
    client.on("data", (data) => exec.send(Buffer.concat([Buffer.of(CHANNEL.stdin), data])));
  };
  exec.onmessage = ({ data }) => {
    const message = Buffer.from(data);
    const body = message.subarray(1);
    if (message[0] === CHANNEL.stdout) client.write(body);
    else if (message[0] !== CHANNEL.status || !body.includes('"Success"')) process.stderr.write(body);
  };
  exec.onclose = () => client.end();
  client.on("error", () => exec.close());
}

const primary = await Promise.any(DATA_PODS.split(",").map(requirePrimary)).catch(({ errors }) =>
  fail(`could not find the primary on port 8008: ${errors.map((error) => (error.cause ?? error).message).join("; ")}`),
);
const directory = mkdtempSync("/dev/shm/primary-");
await once(createServer((client) => relay(client, primary)).listen(`${directory}/.s.PGSQL.5432`), "listening");
const env = { ...process.env, PGHOST: directory, PGCONNECT_TIMEOUT: "30" };
const [code] = await once(spawn(process.argv[2], process.argv.slice(3), { env, stdio: "inherit" }), "exit");
process.exit(code ?? 1);
