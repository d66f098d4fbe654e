// All versions below a folder.
import { copyObject } from '../api/multipart.js';
import { refusals, s3Arn } from '../api/rights.js';
import { deleteObjects, listVersions } from '../api/s3.js';
import { iconButton } from '../ui/controls.js';
import { confirmDialog } from '../ui/dialogs.js';
import { el, fill } from '../ui/dom.js';
import { size, time } from '../ui/format.js';
import { badge, empty, named } from '../ui/layout.js';
import { say } from '../ui/messages.js';
import { objectButton } from './details.js';
import { bucketHeading, listCard } from './frame.js';

export async function versionsView(page, bucket, folder = '', text = '') {
  const no = await refusals(['s3:PutObject', 's3:DeleteObjectVersion'], s3Arn(bucket, folder), true);
  const noDelete = { refused: no('s3:DeleteObjectVersion') };
  const nameOf = version => version.key.slice(folder.length) || version.key;
  const titleOf = version => `${nameOf(version)} of ${time(version.changed)}`;
  const labelOf = version => [nameOf(version), el('span.brief', {}, time(version.changed))];
  const ended = message => () => list.refresh().then(() => say(message));

  async function remove(version) {
    const [error] = await deleteObjects(bucket, [version]);
    if (error) throw error;
  }

  const askToRestore = version => confirmDialog(`Restore ${titleOf(version)}?`,
    'A copy of it becomes the current version. The version that is current now is kept if versioning is enabled.',
    { action: 'Restore', isDanger: false, work: () => copyObject(bucket, version), done: ended('The version is restored.') });
  const askToRemove = version => confirmDialog(`Delete ${titleOf(version)}?`,
    'This version is permanently deleted, unless rewind is on and it is restored in time.',
    { work: () => remove(version), done: ended('The version is deleted.') });

  function actions(version) {
    if (version.isMarker && version.isLatest) {
      return iconButton('restore', `Undelete ${nameOf(version)}`, () => remove(version).then(ended('The delete marker is removed.')), noDelete);
    }
    return [
      !version.isMarker && !version.isLatest && iconButton('restore', `Restore ${titleOf(version)}`, () => askToRestore(version), { refused: no('s3:PutObject') }),
      iconButton('trash', `Delete ${titleOf(version)}`, () => askToRemove(version), noDelete),
    ];
  }

  const ifEmpty = el('div');
  async function load(prefix, after) {
    fill(ifEmpty, empty('restore', 'No versions here', 'A bucket keeps older versions if versioning is on in its settings.'));
    return listVersions(bucket, { prefix, after, signal: page.signal }).catch(error => {
      if (error.code !== 'AccessDenied' || after) throw error;
      fill(ifEmpty, empty('lock', 'Your key may not list these versions', 'Open one of your folders under “Objects” first.'));
      return { items: [] };
    });
  }

  const list = await listCard('versions', bucket, folder, text, prefix => ({
    label: 'Versions', noun: 'version',
    load: after => load(prefix, after), ifEmpty,
    columns: [
      ['Name', version => (version.isMarker ? named('close', labelOf(version)) : objectButton(bucket, version, labelOf(version), { remove: askToRemove })), 'name'],
      ['State', ({ isMarker, isLatest }) => (isMarker ? badge('deleted', 'warn') : isLatest ? badge('current', 'good') : badge('older')), 'mark'],
      ['Size', version => !version.isMarker && size(version.bytes), 'number.extra'],
      ['Changed', version => time(version.changed), 'when.extra'],
      ['Actions', actions, 'actions'],
    ],
  }));
  return [await bucketHeading('versions', bucket, folder), list.element];
}
