/**
 * Rejects a Node.js that is older than `engines` in package.json. Old versions must be able to parse this file and its
 * callers, which therefore load the rest of Quorate only after the check.
 */
"use strict";

const required = Number(/\d+/.exec(require("../package.json").engines.node)[0]);
const isSupported = Number.parseInt(process.versions.node, 10) >= required;
const message = `Quorate requires Node.js ${required} or later, but ${process.execPath} is version ${process.versions.node}.`;

exports.exitIfUnsupported = () => {
  if (isSupported) return;
  process.stderr.write(`${message}\n`);
  process.exit(1);
};

exports.throwIfUnsupported = () => {
  if (!isSupported) throw Object.assign(new Error(message), { code: "QUORATE_UNSUPPORTED_NODE" });
};
