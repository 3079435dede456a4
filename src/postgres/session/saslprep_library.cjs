// The library decompresses its Unicode tables when it loads. Unlike `import()`, a `require` is deferred without leaving
// the bundle, so it still works after the sidecar has dropped root privileges or an upgrade has removed its files.
exports.loadSaslPrep = () => require("@mongodb-js/saslprep");
