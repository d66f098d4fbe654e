// The tags and the lock of one object or version.
import { ask } from '../api/client.js';
import { pathOf, sendDocument } from '../api/s3.js';
import { all, of, tag } from '../api/xml.js';
import { field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';

/** @typedef {{ key: string, versionId?: string }} Version */

const TAGS_MAX = 10;
const MODES = [
  ['', 'Not locked'],
  ['GOVERNANCE', 'Governance: deletable with a special permission'],
  ['COMPLIANCE', 'Compliance: nobody can delete it'],
];

/** @type {(label: string, name: string, options: object) => HTMLElement} */
const control = field;

/** @type {(title: string, fields: unknown, options: any) => unknown} */
const edit = formDialog;

/** @type {(bucket: string, version: Version, name: string, text: string) => Promise<unknown>} */
const put = (bucket, { key, versionId }, name, text) =>
  sendDocument('PUT', pathOf(bucket, key), { [name]: '', versionId }, text, undefined);

/** @type {(bucket: string, version: Version) => Promise<string[][]>} Pairs of name and value. */
export const tagsOf = async (bucket, { key, versionId }) => all(
  await ask('GET', pathOf(bucket, key), { query: { tagging: '', versionId } }), 'Tag')
    .map(one => [of(one, 'Key'), of(one, 'Value')]);

/**
 * @param {string} bucket
 * @param {Version} version
 * @param {() => void} done
 */
export async function tagsDialog(bucket, version, done) {
  const tags = [...await tagsOf(bucket, version), ['', ''], ['', '']].slice(0, TAGS_MAX);
  edit('Tags', [
    el('p.soft', {}, `An object can have ${TAGS_MAX} tags. To remove one, empty its name.`),
    tags.map(([name, value], at) => el('div.pair', {},
      control(`Name ${at + 1}`, `name${at}`, { value: name }), control(`Value ${at + 1}`, `value${at}`, { value }))),
  ], {
    done,
    /** @param {Record<string, string>} values */
    work: values => put(bucket, version, 'tagging', `<Tagging><TagSet>${tags.map((_, at) => values[`name${at}`]
      && `<Tag>${tag('Key', values[`name${at}`])}${tag('Value', values[`value${at}`])}</Tag>`).join('')}</TagSet></Tagging>`),
  });
}

/**
 * @param {string} bucket
 * @param {Version} version
 * @param {(name: string) => string | null} header Of the object.
 * @param {() => void} done
 */
export function lockDialog(bucket, version, header, done) {
  const before = {
    mode: header('x-amz-object-lock-mode') ?? '',
    day: header('x-amz-object-lock-retain-until-date')?.slice(0, 10) ?? '',
    isHeld: header('x-amz-object-lock-legal-hold') === 'ON',
  };
  edit('Lock', [
    control('Retention', 'mode',
      { choices: MODES, value: before.mode, hint: 'Nobody can shorten or remove a retention period in compliance mode.' }),
    control('Until the end of', 'day', { type: 'date', value: before.day, hint: 'The day ends in UTC.' }),
    control('Legal hold', 'hold',
      { type: 'checkbox', checked: before.isHeld, hint: 'Protects this version until you remove the hold.' }),
  ], {
    done,
    /** @param {Record<string, string>} values */
    work: async ({ mode, day, hold }) => {
      if (mode && !day) throw new Error('Choose the last day of the retention.');
      if (day && !mode && day !== before.day) throw new Error('Choose a retention mode for that date.');
      if (mode !== before.mode || (mode && day !== before.day)) {
        const until = mode && tag('Mode', mode) + tag('RetainUntilDate', `${day}T23:59:59Z`);
        await put(bucket, version, 'retention', `<Retention>${until}</Retention>`);
      }
      if (Boolean(hold) !== before.isHeld) {
        await put(bucket, version, 'legal-hold', `<LegalHold>${tag('Status', hold ? 'ON' : 'OFF')}</LegalHold>`);
      }
    },
  });
}
