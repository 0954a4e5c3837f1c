// Installs a package as the user whose id is the argument. The test provides `sudo` and `apt-get`.
import { install, mayInstall } from '../../../src/cli/dev/apt.ts';

process.getuid = () => Number(process.argv[2]);
process.env.PATH = process.cwd();
if (await mayInstall(['example'])) install(['example']);
