/** V8 compiles a function when it is first called, so the compile cache contains the code that this file runs. */
import "../commands/program.js";
import "../commands/run/sidecar.js";
import "../commands/status.js";

import { warmUpSidecar } from "../commands/run/warm_up.js";
import { loadConfig } from "../config/load.js";

const text = `
cluster: example
nodes:
  n1: { host: 192.0.2.1 }
  n2: { host: 192.0.2.2 }
  n3: { host: 192.0.2.3 }
policy: majority
data_dir: /var/lib/quorate
tls: { ca: ca.crt, cert: tls.crt, key: tls.key }
postgres:
  settings:
    shared_buffers: "1GB" # A comment.
`;
const result = await loadConfig({ file: "/quorate.yaml", text, env: {}, secrets: "skip" });
if (result.kind === "refused") throw new Error(`the example is invalid: ${JSON.stringify(result.problems)}`);
warmUpSidecar(result.config);
