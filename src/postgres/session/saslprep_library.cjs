// The library decompresses its Unicode tables when it loads. Unlike `import()`, a `require` is deferred without leaving
// the bundle, so it still works after the sidecar has dropped root privileges or an upgrade has removed its files.
// The package does not export the tables, so they are loaded by path.
exports.loadTables = () =>
  require("../../../node_modules/@mongodb-js/saslprep/dist/memory-code-points.js").createMemoryCodePoints(
    require("../../../node_modules/@mongodb-js/saslprep/dist/code-points-data.js").default,
  );
