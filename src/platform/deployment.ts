/**
 * Whether this process works on a cluster in Kubernetes, which decides the advice that messages give: a pod has no
 * systemd, no sudo and no editable configuration. It is process-wide because every layer writes hints. Use it for
 * wording only. tools/lint/host_advice.ts finds hints that ignore it.
 */
let isKubernetes = false;

/** Called whenever a configuration file has been parsed. */
export function setKubernetes(hasSection: boolean): void {
  isKubernetes = hasSection;
}

export function inKubernetes(): boolean {
  return isKubernetes;
}

/** A command that needs root on a host. In a pod, all files belong to the user that `kubectl exec` runs as. */
export function privileged(command: string): string {
  return inKubernetes() ? `kubectl exec ${process.env.QUORATE_NODE || "POD"} -- ${command}` : `sudo ${command}`;
}

/** The certificates come from a Secret. */
export const CHECK_TLS_SECRET = "check the pod's TLS Secret with kubectl describe secret; helm upgrade creates it";
