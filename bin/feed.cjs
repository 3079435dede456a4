/** `quorate/feed`. An `import` would parse the library before the check, or make it unavailable to `require()`. */
"use strict";

require("./node_version.cjs").throwIfUnsupported();
exports.feed = require("../dist/feed.js").feed;
