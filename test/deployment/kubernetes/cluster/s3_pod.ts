/** MinIO in a pod. The nodes may have no registry, so this machine's binary is copied into the image under test. */
import { randomBytes } from "node:crypto";
import { issue, newAuthority } from "../../../../src/platform/tls/authority.js";
import { type Release, TIMEOUT } from "./release.js";

const SCRIPT = `until [ -e /tmp/copied ]; do sleep 1; done; mkdir -p /tmp/data/backups /tmp/certs; cp /s3/p* /tmp/certs
  MINIO_ROOT_USER=$(cat /s3/AWS_ACCESS_KEY_ID) MINIO_ROOT_PASSWORD=$(cat /s3/AWS_SECRET_ACCESS_KEY) HOME=/tmp \\
  MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CI_CD=on exec /tmp/minio server --quiet --certs-dir /tmp/certs /tmp/data`;

/** Returns the chart's values for the repository, and the Secret that they name. */
export async function startS3Pod(release: Release, minio: string) {
  const [host, nowMs] = [`s3.${release.namespace}.svc`, Date.now()];
  const authority = await newAuthority("s3", nowMs);
  const identity = { kind: "node", node: "s3" } as const;
  const { cert, key } = await issue(authority, { cluster: "s3", identity, hosts: [host], days: 2, nowMs });
  const random = () => randomBytes(10).toString("hex");
  const keys = { AWS_ACCESS_KEY_ID: random(), AWS_SECRET_ACCESS_KEY: random(), passphrase: random() };
  const common = { apiVersion: "v1", metadata: { name: "s3", labels: { app: "s3" } } };
  const stringData = { ...keys, "ca.crt": authority.cert, "public.crt": cert, "private.key": key };
  const secret = { ...common, kind: "Secret", stringData };
  const container = {
    name: "s3",
    image: release.image,
    imagePullPolicy: "IfNotPresent",
    command: ["sh", "-c", SCRIPT],
    readinessProbe: { tcpSocket: { port: 9000 }, periodSeconds: 2 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "s3", mountPath: "/s3" }],
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    containers: [container],
    volumes: [{ name: "s3", secret: { secretName: "s3" } }],
  };
  const service = { ...common, kind: "Service", spec: { selector: { app: "s3" }, ports: [{ port: 9000 }] } };
  await release.apply(secret, service, { ...common, kind: "Pod", spec });
  await release.kubectl("wait", "pod/s3", "--for=jsonpath={.status.phase}=Running", TIMEOUT);
  await release.kubectl("cp", minio, "s3:/tmp/minio");
  await release.kubectl("exec", "s3", "--", "touch", "/tmp/copied");
  await release.kubectl("wait", "pod/s3", "--for=condition=Ready", TIMEOUT);
  const s3 = { bucket: "backups", region: "us-east-1", endpoint: `${host}:9000`, uriStyle: "path" };
  return { secret, values: { s3: { ...s3, existingSecret: "s3", caSecret: "s3" }, passphraseSecret: "s3" } };
}
