// What the pages of one bucket have in common.
import { readAlias, seesHistory } from '../api/rewind.js';
import { refusals, s3Arn } from '../api/rights.js';
import { mayOpen } from '../api/routes.js';
import { iconButton, searchBox } from '../ui/controls.js';
import { el, fill, go, href } from '../ui/dom.js';
import { badge, heading } from '../ui/layout.js';
import { LongList } from '../ui/longlist.js';
import { hasSettings, publicAmong } from './access.js';

const publicBadge = () => Object.assign(badge('public', 'warn'),
  { title: 'Anyone can access all or part of this bucket without a key.' });

export async function bucketHeading(view, bucket, folder, actions) {
  const showsHistory = await seesHistory(bucket);
  const [open, showsSettings, showsRewind, no] = await Promise.all([
    publicAmong([bucket]), hasSettings(bucket), showsHistory || readAlias(bucket).catch(() => null),
    refusals(['s3:ListBucket', 's3:ListBucketVersions'], s3Arn(bucket)),
  ]);
  const tab = (name, label, ...names) => el('a', { href: href(name, bucket, ...names), ariaCurrent: name === view ? 'page' : null }, label);
  return [
    heading(bucket, { parent: ['Buckets', href('buckets')], actions, mark: open.has(bucket) && publicBadge() }),
    el('nav.tabs', { ariaLabel: 'Bucket' },
      (!no('s3:ListBucket') || view === 'objects') && tab('objects', 'Objects', folder),
      (!no('s3:ListBucketVersions') || view === 'versions') && tab('versions', 'Versions', folder),
      showsRewind && tab('rewind', 'Rewind', folder), showsHistory && tab('undelete', 'Deleted objects', folder),
      mayOpen('who') && tab('who', 'Access'),
      (showsSettings || view === 'settings') && tab('settings', 'Settings')),
  ];
}

/** A card with the path, a search by prefix, and the list that `optionsOf` describes for a prefix. Its links end in `more`. */
export async function listCard(view, bucket, folder, text, optionsOf, ...more) {
  const linkTo = (...place) => href(view, bucket, ...(more.length > 0 ? [place[0] ?? '', place[1] ?? '', ...more] : place));
  const listOf = typed => new LongList(optionsOf(folder + typed)).start();
  const holder = el('div.holder', { tabIndex: -1 }, (await listOf(text)).element);
  let turn = 0;
  async function refresh() {
    const mine = ++turn;
    const list = await listOf(text);
    if (mine !== turn) return;
    fill(holder, list.element);
    if (document.activeElement === document.body) holder.focus({ preventScroll: true });
  }
  const search = searchBox('Search by prefix', text, typed => {
    text = typed;
    history.replaceState(null, '', linkTo(folder, text));
    inside.href = href('search', bucket, folder, text);
    refresh();
  });
  const inside = el('a.button', { href: href('search', bucket, folder, text), hidden: view !== 'objects' }, 'Search inside names');
  search.addEventListener('keydown', ({ key, target }) => key === 'Enter' && !inside.hidden && go('search', bucket, folder, target.value));
  const parts = folder.split('/').slice(0, -1);
  const path = el('nav.path.grow', { ariaLabel: 'Path' }, el('a', { href: linkTo() }, bucket), parts.map((part, at) => [
    el('span', { ariaHidden: true }, '/'),
    el('a', { href: linkTo(parts.slice(0, at + 1).join('/') + '/') }, part || '(no name)'),
  ]));
  return { element: el('div.card.browser', {}, el('div.top', {}, path, search, inside, iconButton('refresh', 'Refresh', refresh)), holder), refresh };
}
