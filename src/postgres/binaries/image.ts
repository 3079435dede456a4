/** Hints for the container image, into which nothing can be installed. */
import { inKubernetes } from "../../platform/deployment.js";

const PAGE = "docs/operations/major-upgrade.md#kubernetes-and-docker";

/** The newest major version in the image, or null outside the image. */
export function imageMajor(): number | null {
  return Number(process.env.QUORATE_IMAGE_POSTGRES) || null;
}

/** How to run data of a version that the image lacks. Null if the image is not the cause. */
export function imageHint(major: number): string | null {
  const newest = imageMajor();
  if (newest === null || newest === major) return null;
  const volume = inKubernetes() ? "claim and pod" : "volume";
  return (
    `this image is for PostgreSQL ${newest}. Use one built with POSTGRES=${major}, on the Debian release (BASE) that ` +
    "created the data. " +
    (major < newest
      ? `If the other nodes already run PostgreSQL ${newest}, delete this node's ${volume} instead. To upgrade, see ${PAGE}`
      : "A major upgrade cannot be rolled back")
  );
}

/** Null outside the image. */
export function upgradeImageHint(from: number, to: number): string | null {
  if (imageMajor() === null) return null;
  return `first run every node on an image built with POSTGRES=${to} and UPGRADE_FROM=${from}: ${PAGE}`;
}
