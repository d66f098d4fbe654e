// The menu. It lists only the pages that the key may see.
import { session } from './api/client.js';
import { iamArn, refusals } from './api/rights.js';
import { signOut } from './signin.js';
import { iconButton } from './ui/controls.js';
import { el, fill, href } from './ui/dom.js';
import { icon } from './ui/icons.js';

const PARENTS = {
  objects: 'buckets', versions: 'buckets', rewind: 'buckets', changes: 'buckets', undelete: 'buckets', settings: 'buckets',
  user: 'users', group: 'groups',
};
const bar = document.getElementById('bar');
const root = document.documentElement;
const toggle = iconButton('menu', 'Menu', () => { toggle.ariaExpanded = toggle.ariaExpanded !== 'true'; }, { id: 'toggle' });
root.dataset.theme = localStorage.getItem('theme') ?? '';

export async function showMenu(main) {
  const { isAdmin, user, account, arn } = session;
  const [no, noKeys] = await Promise.all([
    refusals(['iam:ListUsers', 'iam:ListGroups', 'iam:ListPolicies'], iamArn(''), true), refusals(['iam:ListAccessKeys', 'iam:CreateAccessKey'], arn),
  ]);
  const name = user ?? arn.split(/[:/]/).pop();
  fill(bar,
    el('button.skip', { onclick: () => main.focus() }, 'Skip to the content'),
    el('a.brand', { href: '#/' }, el('img', { src: './_/console/icon.svg', alt: '', width: 28, height: 28 }), 'Predastore'),
    toggle,
    el('nav', { ariaLabel: 'Main' },
      part('Storage', item('buckets', 'Buckets', 'bucket'), isAdmin && item('deleted', 'Recently deleted', 'restore'),
        isAdmin && item('usage', 'Usage', 'bars'), isAdmin && item('events', 'Events', 'bell')),
      part('Access',
        !no('iam:ListUsers') && item('users', 'Users', 'user'),
        !no('iam:ListGroups') && item('groups', 'Groups', 'group'),
        !no('iam:ListPolicies') && item('policies', 'Policies', 'shield'),
        isAdmin && item('check', 'Check access', 'good'),
        isAdmin && item('audit', 'Audit trail', 'file'),
        user && !(noKeys('iam:ListAccessKeys') && noKeys('iam:CreateAccessKey')) && item('keys', 'My keys', 'key')),
      isAdmin && part('Cluster',
        item('safety', 'Is my data safe?', 'lock'), item('health', 'Health', 'server'), item('traffic', 'Requests', 'pulse'),
        item('backups', 'Backups', 'archive'), item('replication', 'Replication', 'copy'))),
    el('div.who', {},
      el('div.grow', { title: arn }, el('strong.cut', {}, name), el('span.hint.cut', {}, account)),
      iconButton('moon', 'Switch between light and dark', switchTheme),
      iconButton('leave', 'Sign out', signOut)));
  bar.hidden = false;
}

export function markMenu(view) {
  toggle.ariaExpanded = false;
  for (const link of bar.querySelectorAll('nav a')) link.ariaCurrent = link.hash === href(PARENTS[view] ?? view) ? 'page' : null;
}

const item = (view, label, picture) => el('a', { href: href(view) }, icon(picture), label);
const part = (title, ...items) => items.some(Boolean) && el('div', { role: 'group', ariaLabel: title }, el('p', { ariaHidden: true }, title), items);

function switchTheme() {
  const ofSystem = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (root.dataset.theme || ofSystem) === 'dark' ? 'light' : 'dark';
  root.dataset.theme = next === ofSystem ? '' : next;
  localStorage.setItem('theme', root.dataset.theme);
}
