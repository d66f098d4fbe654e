// Shows the view that the address names. A view is an async function that gets a page and the names in the address, and returns elements.
import { auditView } from './access/audit.js';
import { checkView } from './access/check.js';
import { groupsView, groupView } from './access/groups.js';
import { ownKeysView } from './access/keys.js';
import { policiesView } from './access/policies.js';
import { whoView } from './access/review.js';
import { usersView, userView } from './access/users.js';
import { bucketsView } from './buckets/buckets.js';
import { objectsView } from './buckets/objects.js';
import { searchView } from './buckets/search.js';
import { versionsView } from './buckets/versions.js';
import { alertsView } from './cluster/alerts.js';
import { banner, refreshBanner, watchProblems } from './cluster/banner.js';
import { damageView } from './cluster/damage.js';
import { eventsView } from './cluster/events.js';
import { healthView } from './cluster/health.js';
import { historyView } from './cluster/history.js';
import { replicationView } from './cluster/replication.js';
import { trafficView } from './cluster/traffic.js';
import { usageView } from './cluster/usage.js';
import { markMenu, showMenu } from './menu.js';
import { rewindView } from './rewind/browse.js';
import { changesView } from './rewind/changes.js';
import { deletedView } from './rewind/deleted.js';
import { undeleteView } from './rewind/undelete.js';
import { backupsView } from './safety/backups.js';
import { safetyView } from './safety/safety.js';
import { settingsView } from './settings/settings.js';
import { signIn } from './signin.js';
import { showUnfinished } from './transfers/panel.js';
import { button } from './ui/controls.js';
import { el, fill } from './ui/dom.js';
import { heading } from './ui/layout.js';
import { clearErrors, problem } from './ui/messages.js';

const VIEWS = {
  buckets: bucketsView, objects: objectsView, versions: versionsView, settings: settingsView, search: searchView, who: whoView,
  users: usersView, user: userView, groups: groupsView, group: groupView, policies: policiesView, check: checkView, keys: ownKeysView,
  health: healthView, traffic: trafficView, usage: usageView, events: eventsView, replication: replicationView,
  rewind: rewindView, changes: changesView, undelete: undeleteView, deleted: deletedView,
  safety: safetyView, backups: backupsView, audit: auditView, alerts: alertsView, history: historyView, damage: damageView,
};
const main = document.getElementById('view');
let leaving = new AbortController();

async function show(isReload = false) {
  leaving.abort();
  leaving = new AbortController();
  const { signal } = leaving;
  const [name, ...parts] = location.hash.slice(2).split('/');
  const view = Object.hasOwn(VIEWS, name) ? name : start;
  // A dialog may outlive the drawing that opened it, and its change must still show.
  const { hash } = location;
  const page = { signal, reload: () => location.hash !== hash || show(true) };
  markMenu(view);
  main.ariaBusy = 'true';
  // The Health page lists all problems.
  const top = view !== 'health' && banner;
  if (top) {
    // Without a quorum the view takes long, and the banner says why.
    if (!banner.isConnected) main.prepend(banner);
    refreshBanner();
  }
  let content;
  try {
    content = await VIEWS[view](page, ...parts.map(decodeURIComponent));
  } catch (error) {
    const title = error.status === 403 ? 'Your key may not see this' : 'This cannot be shown';
    content = [heading(title), problem(error, button('Try again', page.reload))];
  }
  if (signal.aborted) return;
  fill(main, top, content);
  main.ariaBusy = null;
  document.title = `${main.querySelector('h1').textContent} · Predastore`;
  if (!isReload) scrollTo(0, 0);
  // A screen reader then says which page has come.
  if (!isReload || document.activeElement === document.body) main.querySelector('h1').focus({ preventScroll: true });
}

await signIn(main);
const start = await showMenu(main);
showUnfinished();
watchProblems();
fill(main, el('p.starting', {}, 'Loading…'));
addEventListener('hashchange', () => {
  document.querySelectorAll('dialog').forEach(dialog => dialog.close());
  clearErrors();
  show();
});
addEventListener('reload', () => show(true));
show();
