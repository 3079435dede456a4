/** `npm run check:wording [-- PATH...]`: lists the assertions that would fail if a message were reworded. */
import { sourcesBelow } from "./sources.js";
import { wordingAssertions } from "./wording.js";

const prefixes = process.argv.length > 2 ? process.argv.slice(2) : ["test/"];
const tests = [...sourcesBelow("test"), ...sourcesBelow("tools")];
const violations = wordingAssertions(sourcesBelow("src"), tests).filter(({ path }) =>
  prefixes.some((prefix) => path.startsWith(prefix)),
);
for (const { path, line, phrase } of violations)
  process.stderr.write(`${path}:${line}: matches the message text "${phrase}"\n`);
if (violations.length > 0) {
  process.stderr.write(
    'Assert a code or a field instead. If the message is the subject of the test, tag it "wording".\n',
  );
  process.exitCode = 1;
}
