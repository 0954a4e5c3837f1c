import manifest from '../../package.json' with { type: 'json' };

/** The version of stele. The build writes it out in this module's place, so that no bundler has to load JSON. */
export const VERSION: string = manifest.version;
