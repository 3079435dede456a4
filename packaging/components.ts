/** Describes the third-party software in a package: its licenses, and a software bill of materials. */
import { type Architecture, type Component, LICENSE, VERSION } from "./metadata.js";

export function thirdPartyLicenses(components: readonly Component[]): string {
  const rule = "=".repeat(78);
  const sections = components.map(
    ({ name, version, license, purl, licenseText }) =>
      `${rule}\n${name} ${version} (${license})\n${purl}\n${rule}\n\n${licenseText}`,
  );
  return ["Quorate's packages include the following software.\n", ...sections].join("\n");
}

/** In the CycloneDX JSON format. */
export function billOfMaterials(components: readonly Component[], arch: Architecture, date: number): string {
  const quorate = {
    name: "quorate",
    version: VERSION,
    license: LICENSE,
    purl: `pkg:generic/quorate@${VERSION}?arch=${arch}`,
  };
  const describe = (type: string, { name, version, license, purl }: Omit<Component, "licenseText">) => ({
    type,
    "bom-ref": purl,
    name,
    version,
    purl,
    licenses: [{ expression: license }],
  });
  const bom = {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: { timestamp: new Date(date * 1000).toISOString(), component: describe("application", quorate) },
    components: components.map((component) => describe("library", component)),
    dependencies: [{ ref: quorate.purl, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(bom, null, 2)}\n`;
}
