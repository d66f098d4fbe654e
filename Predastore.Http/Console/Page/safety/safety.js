// "Is my data safe?": the four protections on one page. One that cannot be read does not hide the others.
import { admin, send } from '../api/client.js';
import { readRewind } from '../api/rewind.js';
import { readUsage } from '../cluster/quotas.js';
import { button } from '../ui/controls.js';
import { el, href } from '../ui/dom.js';
import { moment } from '../ui/format.js';
import { heading } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { readBackups } from './backups.js';
import { checkCard } from './card.js';
import { backupCheck, check, redundancyCheck, replicationCheck, rewindCheck } from './checks.js';

/** @param {{ signal: AbortSignal, reload: () => void }} page */
export async function safetyView({ signal, reload }) {
  const status = await send('GET', '/_/status', { signal });
  const nowMs = Date.parse(status.header('date') ?? '') || Date.now();
  const protections = [{
    title: 'Redundancy', against: 'failed disks and hosts', view: 'health', link: 'Show health',
    run: async () => redundancyCheck(status.json()),
  }, {
    title: 'Rewind', against: 'deletions and overwrites', view: 'deleted', link: 'Show what was deleted',
    run: async () => rewindCheck(await readRewind({}, signal), (await readUsage({})).buckets, status.json().rewind),
  }, {
    title: 'Backup', against: 'the loss of the whole store', view: 'backups', link: 'Show backups',
    run: async () => backupCheck(await readBackups(signal), nowMs),
  }, {
    title: 'Replication', against: 'the outage of a site', view: 'replication', link: 'Show replication',
    run: async () => {
      const report = await admin('replication/status', {}, signal);
      return replicationCheck(report, report.site && await admin('site/status', {}, signal), nowMs);
    },
  }];
  const checks = await Promise.all(protections.map(({ run }) => run()
    .catch(error => check('warn', 'unknown', error.message, 'Check the cluster, and try again.', 's3d status'))));
  const weak = protections.filter((_, index) => checks[index].tone !== 'good').map(({ title }) => title.toLowerCase());
  return [
    heading('Is my data safe?', {
      about: `As of ${moment(nowMs)}.`, actions: button('Check again', reload, { picture: 'refresh' }),
    }),
    weak.length === 0
      ? notice('good', 'good', el('strong', {}, 'All four protections are in place.'))
      : notice(checks.some(({ tone }) => tone === 'bad') ? 'bad' : 'warn', 'bad',
        el('strong', {}, 'Not fully protected.'), ` See the next step for ${new Intl.ListFormat('en-GB').format(weak)}.`),
    el('div.halves', {}, protections.map(({ title, against, view, link }, index) => checkCard(title, checks[index],
      el('p.hint', {}, `Needed to survive ${against}. `, el('a.link', { href: href(view) }, link))))),
    notice('warn', 'key', el('strong', {}, 'Keep a copy of the master key on another machine. '),
      'It encrypts all objects and backups, and this page cannot check your copy. To get one, run ',
      el('code', {}, 's3d admin master-key export'), ' on a host.'),
  ];
}
