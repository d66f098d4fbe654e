// The report of a migration: what did not carry over, and what stays at the source.
import { admin } from '../api/client.js';
import { dialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count } from '../ui/format.js';
import { card, empty, table } from '../ui/layout.js';
import { notice } from '../ui/messages.js';

/** @typedef {{ kind: string, bucket: ?string, name: ?string, versionId: ?string, text: string }} Line */

const LINES_SHOWN = 100;
/**
 * Those that keep a migration from finishing come first.
 * @type {Record<string, string>}
 */
const HEADINGS = {
  unreadable: 'Versions that cannot be read from the source',
  mismatch: 'Differences from the source',
  kept: 'Keys that were not deleted at the source',
  dropped: 'Versions that were skipped',
  'late write lost': 'Versions that were written to the source after the cutover, and not migrated',
  'late write': 'Versions that were written to the source after the cutover, and migrated',
  changed: 'Versions that were migrated with different attributes',
  setting: 'Users and settings that were not migrated unchanged',
};

/** @type {[string, (line: Line) => unknown, string?][]} */
const COLUMNS = [
  ['Subject', ({ bucket, name, versionId }) => [
    bucket && name ? `${bucket}/${name}` : name ?? `bucket ${bucket}`, versionId && el('p.hint', {}, `version ${versionId}`),
  ], 'subject'],
  ['Reason', line => line.text],
];

/**
 * Shows the first page of the report.
 * @param {string} remote
 * @param {string} source What the page calls it.
 */
export async function reportDialog(remote, source) {
  /** @type {{ buckets: { notes: number }[], lines: Line[], warnings?: ?string[] }} */
  const { buckets, lines, warnings } = await admin('move/report', { remote });
  const groups = [...new Set([...Object.keys(HEADINGS), ...lines.map(line => line.kind)])]
    .map(kind => ({ title: HEADINGS[kind] ?? kind, shown: lines.filter(line => line.kind === kind).slice(0, LINES_SHOWN) }))
    .filter(group => group.shown.length > 0);
  const more = buckets.reduce((all, one) => all + one.notes, 0) - groups.reduce((all, one) => all + one.shown.length, 0);
  dialog(`Report of the migration from ${source}`, [
    warnings?.map(warning => notice('warn', 'bad', warning)),
    groups.map(({ title, shown }) => card(title, null, table(title, COLUMNS, shown))),
    lines.length === 0 && empty('good', 'The report has no entries'),
    more > 0 && el('p.hint', {}, `Not shown: ${count(more, 'further note')}. For the whole report, run `,
      el('code', {}, `s3d admin migrate report --remote ${remote}`)),
  ], { kind: 'wide' });
}
