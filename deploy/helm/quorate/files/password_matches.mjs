// Prints whether $VERIFIER, a value of pg_authid.rolpassword, is that of the password in the named variable.
import { createHash, createHmac, pbkdf2Sync } from "node:crypto";

function matches(verifier, password) {
  const [method, iterations, salt, storedKey] = verifier.split(/[$:]/);
  if (method !== "SCRAM-SHA-256") return false;
  const salted = pbkdf2Sync(password.normalize("NFKC"), Buffer.from(salt, "base64"), Number(iterations), 32, "sha256");
  const clientKey = createHmac("sha256", salted).update("Client Key").digest();
  return createHash("sha256").update(clientKey).digest("base64") === storedKey;
}

process.stdout.write(`${matches(process.env.VERIFIER, process.env[process.argv[2]])}\n`);
