/** The version of stele, as in package.json, which a bundled application does not have beside it. */
export const VERSION = '0.5.0';
