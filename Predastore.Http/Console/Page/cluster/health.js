// Nodes, disks, space and healing.
import { standbyText } from '../safety/checks.js';
import { meter, ring as ringChart } from '../ui/charts.js';
import { el } from '../ui/dom.js';
import { count, number, size, sum, time } from '../ui/format.js';
import { badge, card, facts, heading, live, named, table, tile } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { readStatus } from './banner.js';
import { moveCards } from './moves.js';
import { headlineOf, problemsCard } from './problems.js';

const REFRESH_MS = 3000;
const TONES = { up: 'good', ok: 'good', removed: 'plain', joining: 'warn', stopping: 'warn', maintenance: 'warn', low: 'warn', healing: 'warn', draining: 'warn' };
const state = word => badge(word, TONES[word] ?? 'bad');
const nodeName = (status, number) => status.nodes.find(({ node }) => node === number)?.name ?? `node ${number}`;

export async function healthView(page) {
  let status;
  const { pause, content } = await live(page, REFRESH_MS, async () => {
    status = await readStatus(page.signal);
    const moves = status.raft.leader ? await moveCards(page.signal) : [];
    return [verdict(status), problemsCard(status, page.reload), tiles(status), moves, nodes(status), disks(status), space(status.space), redundancy(status),
      healing(status)];
  });
  return [heading('Health', { about: `Cluster ${status.cluster}, as ${nodeName(status, status.answeredBy)} sees it.`, actions: pause }), content];
}

function verdict(status) {
  const { tone, title, about } = headlineOf(status);
  const standby = standbyText(status.replication?.site);
  return notice(tone, tone === 'good' ? 'good' : 'bad', el('p', {}, el('strong', {}, title), '. ', about),
    standby && el('p', {}, el('strong', {}, standby)));
}

function tiles(status) {
  const all = status.storages.filter(disk => disk.state !== 'removed');
  const systems = [...new Map(all.map(disk => [disk.fileSystem ?? disk.id, disk])).values()];
  const total = sum(systems, disk => disk.bytesTotal);
  const free = sum(systems, disk => disk.bytesFree);
  const { raft, ring } = status;
  return el('div.tiles', {},
    tile('Nodes up', `${status.nodes.filter(node => node.state === 'up').length} of ${status.nodes.length}`, raft.leader ? `Leader: ${nodeName(status, raft.leader)}` : 'No leader'),
    tile('Disks healthy', `${all.filter(disk => disk.state === 'ok').length} of ${all.length}`, `${ring.data} data + ${ring.parity} parity shards`),
    tile('Space in use', `${Math.round(100 * (total - free) / (total || 1))} %`, `${size(free)} free of ${size(total)}`, meter('Space in use', total - free, total)),
    tile('Stored', size(sum(all, disk => disk.bytesLive)), `in ${count(sum(all, disk => disk.shards), 'shard')}, with parity`));
}

const nodes = status => card('Nodes', null, table('Nodes', [
  ['Node', node => [named('server', node.name), el('p.hint', {}, `Node ${node.node}`)]],
  ['State', node => state(node.stopping ? 'stopping' : node.maintenanceUntil ? 'maintenance' : node.state)],
  ['Address', node => node.host, 'extra'],
  ['Metadata', node => node.replica?.role],
  ['Version', node => node.version?.split('+')[0], 'extra.soft'],
  status.nodes.some(node => node.certificateEnds) && ['Certificate expires', node => time(node.certificateEnds), 'extra.soft.number'],
], status.nodes));

const disks = status => card('Disks', null, table('Disks', [
  ['Disk', disk => [el('strong', {}, disk.name),
    el('p.hint', {}, [`Disk ${disk.id}`, disk.device, disk.serial && `serial number ${disk.serial}`].filter(Boolean).join(', '))], 'subject'],
  ['State', disk => state(disk.state)],
  ['Space', ({ id, bytesTotal, bytesFree }) => bytesTotal > 0
    && [meter(`Space in use on disk ${id}`, bytesTotal - bytesFree, bytesTotal), el('p.hint', {}, `${size(bytesFree)} free of ${size(bytesTotal)}`)]],
  ['Stored', disk => disk.bytesLive !== null && size(disk.bytesLive), 'extra.number'],
  ['Last scrub', ({ scrub }) => scrub && [
    scrub.percent !== null ? `running, ${scrub.percent} %` : time(scrub.ended) || 'not yet', ' ', scrub.faults > 0 && badge(count(scrub.faults, 'fault'), 'warn'),
  ], 'extra.soft.number'],
], status.storages));

const USES = [
  ['objects', 'Objects'], ['history', 'Rewind history'], ['garbage', 'Garbage'], ['metadata', 'Metadata'], ['reserve', 'Reserve'],
  ['other', 'Other files'], ['free', 'Free'],
];

const space = usage => usage?.bytes.total > 0 && el('div.halves', {},
  card('Space on disk', null,
    ringChart(USES.map(([use, name], index) => ({ name, value: usage.bytes[use], colour: `series${index}` })), size)),
  card('Capacity', null, el('div.padded.stack', {},
    facts([
      ['Can be uploaded', `about ${size(usage.usableBytes)}`],
      ['Uncollected garbage', size(usage.bytes.garbageBacklog)],
      ['Metadata copies', size(usage.bytes.metadataCopies)],
      ['Raft log history', size(usage.bytes.raftHistory)],
    ]),
    el('p.hint', {}, 'The estimate is for large objects. Garbage and unlocked history make room for more as the disks fill up.'),
    !usage.complete && el('p.hint', {}, 'The figures are incomplete: some disks or nodes are offline, slow or not upgraded.'))));

const workFact = ({ kind, left, ends }) => [
  { healing: 'Left to heal', moving: 'Left to rebalance', rewriting: 'Left to re-encode' }[kind] ?? kind,
  `${count(left, kind === 'rewriting' ? 'object' : 'shard')}, ${ends ? `ends about ${time(ends)}` : 'no time estimate yet'}`,
];

const levelName = hosts => hosts < 0 ? 'May not be readable now' : hosts === 0 ? 'Cannot lose a host' : `Can lose ${count(hosts, 'host')}`;

// The level of the unreadable objects includes the lost ones, which have a line of their own.
const withoutLost = (levels, damage) => levels
  .map(({ hosts, objects }) => ({ hosts, objects: hosts < 0 ? objects - (damage?.lostRecords ?? 0) : objects }))
  .filter(level => level.objects > 0);

const redundancy = ({ ring, redundancy: counts, damage }) => counts && card('Redundancy', null, el('div.padded.stack', {}, facts([
  ['New objects', `${ring.data}+${ring.parity} shards, can lose ${counts.hostsSpared} of ${count(counts.hosts, 'host')}`],
  ...counts.disksSpared >= 0 && counts.disksSpared !== null ? [['Every object can lose', count(counts.disksSpared, 'disk')]] : [],
  ['Lost', damage?.lost > 0 && badge(count(damage.lost, 'object'), 'bad')],
  ...withoutLost(counts.levels, damage)
    .map(({ hosts, objects }) => [levelName(hosts), `${counts.exact ? '' : 'about '}${count(objects, 'object')}`]),
  ...(counts.metadataLimits ?? []).map(limit => ['Limit', limit]),
])));

function healing({ maintenance: work, storages }) {
  const diskName = id => storages.find(disk => disk.id === id)?.name ?? id;
  const total = name => sum(work.nodes, node => node[name]);
  return card('Healing', null, el('div.padded.stack', {},
    work.storages.map(({ storage, work: kind, percent, dataRows }) => el('div', {},
      el('strong', {}, `Disk ${diskName(storage)} is ${kind}: ${percent === null ? `${count(dataRows, 'object')} left` : `${percent} %`}`),
      percent !== null && meter(`Healing of disk ${storage}`, percent, 100, false))),
    facts([
      ...(work.work ?? []).map(workFact),
      ['Waiting to be healed', count(work.healBacklog, 'object')],
      ['Current speed', `${size(total('rate'))}/s`],
      ['Healed since startup', `${count(total('healedShards'), 'shard')}, ${size(total('healedBytes'))}`],
      ['Rebalanced since startup', `${count(total('movedShards'), 'shard')}, ${size(total('movedBytes'))}`],
      ['Re-encoded at full width', count(total('rewritten'), 'object')],
      ['Failed attempts', number(total('failures'))],
      ['Garbage to collect', count(work.garbageBacklog, 'object')],
      ['Incomplete multipart uploads', number(work.openUploads)],
    ])));
}
