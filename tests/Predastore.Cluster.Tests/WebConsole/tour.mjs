// Uses every function of the console on a new cluster. Later steps use what earlier ones have made.
import { run } from './browser.mjs';
import access from './tour-access.mjs';
import cluster from './tour-cluster.mjs';
import objects from './tour-objects.mjs';
import replication from './tour-replication.mjs';
import settings from './tour-settings.mjs';
import text from './tour-text.mjs';

await run({ ...objects, ...settings, ...text, ...access, ...replication, ...cluster });
