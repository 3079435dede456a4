/** Returns SASLprep (RFC 4013), which throws if it rejects the text. */
export function loadSaslPrep(): (text: string) => string;
