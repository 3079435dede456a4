/** Recognizes secrets in parameters and pg_hba.conf lines. A secret under an unusual name goes unnoticed. */

const WORD =
  "(?:password|passwd|passphrase|secrets?|token|[_.-]pass|(?:api|access|secret|private|encryption)[_.-]?key)";
/** No parameter of PostgreSQL itself holds a secret, so only those of extensions and applications match. */
const SECRET_NAME = new RegExp(`\\..*${WORD}$`, "i");
/** As in a connection string, an environment variable or a command line option. */
const ASSIGNMENT = new RegExp(`${WORD}\\s*=\\s*\\S`, "i");
/** `--password X`, and `-u USER:PASSWORD` as curl takes it. */
const OPTION = new RegExp(`\\s--[\\w-]*${WORD}\\s+[^\\s-]|\\s(?:-u|--user)[\\s=]*[^\\s:]+:\\S`, "i");
const URI_PASSWORD = /:\/\/[^\s/:@]*:[^\s/@]+@/;

export function isSecretSetting(name: string, value: string): boolean {
  if (SECRET_NAME.test(name) && !/^(|on|off|true|false)$/i.test(value.trim())) return true;
  return ASSIGNMENT.test(value) || OPTION.test(value) || URI_PASSWORD.test(value);
}

/** Covers `ldapbindpasswd` and `radiussecrets`. PostgreSQL removes double quotes anywhere in a token. */
export function hasSecretOption(hbaLine: string): boolean {
  const text = hbaLine.replaceAll('"', "");
  return ASSIGNMENT.test(text) || URI_PASSWORD.test(text);
}
