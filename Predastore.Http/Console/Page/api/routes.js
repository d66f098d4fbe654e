// What the signed-in person may use of the admin API. The server has listed the allowed routes, and decides each request again.
import { session } from './client.js';

/** @type {{ routes?: string[], isAdmin?: boolean, isTeam?: boolean }} */
const caller = session;

export const RESTORING = ['rewind/plan', 'rewind/restore', 'rewind/progress', 'rewind/cancel'];
export const HISTORY = ['rewind/status', 'rewind/log', 'rewind/incidents'];

/**
 * The routes that a page cannot do without.
 * @type {Record<string, string[]>}
 */
const PAGES = {
  deleted: ['rewind/status'], usage: ['usage/list', 'usage/noncurrent'], events: ['events/list'], check: ['access/explain'],
  audit: ['identity/audit'], health: ['status'], traffic: ['traffic'], backups: ['backup/status', 'backup/snapshots'],
  replication: ['replication/status'], who: ['access/bucket'], alerts: ['alert/list'], history: ['history'],
  damage: ['damage/list', 'status'],
  safety: ['status', 'rewind/status', 'usage/list', 'backup/status', 'backup/snapshots', 'replication/status', 'site/status'],
};

/**
 * During an upgrade, an older node lists no routes.
 * @param {string[]} routes
 */
export const may = (...routes) => caller.isAdmin || routes.every(route => caller.routes?.includes(route));

/** True with rewind:Restore on some bucket. */
export const isTeam = () => Boolean(caller.isTeam);

/** @param {string} view */
export const mayOpen = view => may(...PAGES[view] ?? []) || (view === 'deleted' && isTeam());
