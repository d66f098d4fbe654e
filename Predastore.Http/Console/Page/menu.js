// The menu. It lists only the pages that the key may see.
import { session } from './api/client.js';
import { iamArn, refusals, s3Arn } from './api/rights.js';
import { mayOpen } from './api/routes.js';
import { listBuckets } from './api/s3.js';
import { signOut } from './signin.js';
import { iconButton } from './ui/controls.js';
import { el, fill, href } from './ui/dom.js';
import { icon } from './ui/icons.js';

const PARENTS = {
  objects: 'buckets', versions: 'buckets', rewind: 'buckets', changes: 'buckets', undelete: 'buckets', settings: 'buckets',
  search: 'buckets', who: 'buckets', user: 'users', group: 'groups',
};
const bar = document.getElementById('bar');
const root = document.documentElement;
const toggle = iconButton('menu', 'Menu', () => { toggle.ariaExpanded = toggle.ariaExpanded !== 'true'; }, { id: 'toggle' });
root.dataset.theme = localStorage.getItem('theme') ?? '';

/** Returns the start page. */
export async function showMenu(main) {
  const { name, user, account, arn } = session;
  const [no, noKeys] = await Promise.all([
    refusals(['iam:ListUsers', 'iam:ListGroups', 'iam:ListPolicies'], iamArn(''), true), refusals(['iam:ListAccessKeys', 'iam:CreateAccessKey'], arn),
  ]);
  session.usesBuckets = await usesBuckets();
  fill(bar,
    el('button.skip', { onclick: () => main.focus() }, 'Skip to the content'),
    el('a.brand', { href: '#/' }, el('img', { src: './_/console/icon.svg', alt: '', width: 28, height: 28 }), 'Predastore'),
    toggle,
    el('nav', { ariaLabel: 'Main' },
      part('Storage', session.usesBuckets && item('buckets', 'Buckets', 'bucket'),
        item('deleted', 'Recently deleted', 'restore'),
        item('usage', 'Usage', 'bars'), item('events', 'Events', 'bell')),
      part('Access',
        !no('iam:ListUsers') && item('users', 'Users', 'user'),
        !no('iam:ListGroups') && item('groups', 'Groups', 'group'),
        !no('iam:ListPolicies') && item('policies', 'Policies', 'shield'),
        item('check', 'Check access', 'good'),
        item('audit', 'Audit trail', 'file'),
        user && !(noKeys('iam:ListAccessKeys') && noKeys('iam:CreateAccessKey')) && item('keys', 'My keys', 'key')),
      part('Cluster',
        item('safety', 'Is my data safe?', 'lock'), item('health', 'Health', 'server'), item('alerts', 'Alerts', 'bad'), item('traffic', 'Requests', 'pulse'),
        item('history', 'History', 'clock'), item('backups', 'Backups', 'archive'), item('replication', 'Replication', 'copy'),
        item('damage', 'Damaged objects', 'file'))),
    el('div.who', {},
      el('div.grow', { title: arn }, el('strong.cut', {}, name), el('span.hint.cut', {}, account)),
      iconButton('moon', 'Switch between light and dark', switchTheme),
      iconButton('leave', 'Sign out', signOut)));
  bar.hidden = false;
  if (session.usesBuckets) return 'buckets';
  return mayOpen('health') ? 'health' : bar.querySelector('nav a')?.hash.slice(2) ?? 'buckets';
}

// False for an administrator without any permission for S3. Others may still open a bucket of another account by its name.
async function usesBuckets() {
  if (session.isAdmin || !session.routes?.length) return true;
  const actions = ['s3:ListAllMyBuckets', 's3:ListBucket', 's3:CreateBucket'];
  const no = await refusals(actions, s3Arn(''), true);
  // A bucket policy can also let the key in.
  return actions.some(action => !no(action)) || listBuckets().then(() => true, error => error.status !== 403);
}

export function markMenu(view) {
  toggle.ariaExpanded = false;
  for (const link of bar.querySelectorAll('nav a')) link.ariaCurrent = link.hash === href(PARENTS[view] ?? view) ? 'page' : null;
}

const item = (view, label, picture) => mayOpen(view) && el('a', { href: href(view) }, icon(picture), label);
const part = (title, ...items) => items.some(Boolean) && el('div', { role: 'group', ariaLabel: title }, el('p', { ariaHidden: true }, title), items);

function switchTheme() {
  const ofSystem = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (root.dataset.theme || ofSystem) === 'dark' ? 'light' : 'dark';
  root.dataset.theme = next === ofSystem ? '' : next;
  localStorage.setItem('theme', root.dataset.theme);
}
