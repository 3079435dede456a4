import { brokenCitations, citingTexts } from "./citations.js";

/**
 * `npm run check:citations`: lists references to missing pages, headings or documents, and exits with 1 if there are
 * any.
 */
const texts = citingTexts();
const broken = brokenCitations(texts);
if (broken.length > 0) {
  process.stderr.write(`broken references:\n  ${broken.join("\n  ")}\n`);
  process.exitCode = 1;
} else process.stdout.write(`no broken references in ${texts.length} files\n`);
