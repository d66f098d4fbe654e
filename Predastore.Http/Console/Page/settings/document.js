// The card of a setting that is an XML document. A setting has:
//   title, about, none   its words; `none` says what holds while nothing is set
//   query, root, right   its sub-resource, its root element, and its action without s3:Get or s3:Put
//   fields, quiet        see fields.js
//   rule, noun           path and name of the element that repeats; the fields then describe one of these
//   removal              "delete", "empty" to put an empty document, or nothing if it cannot be removed
//   removalRight         the action of a removal, if it has its own
//   hasMore, alike       the document can say more than the fields, or have rules at other paths; the user edits these as XML
//   isOn                 says whether a document has an effect, if it can have elements and none
//   state                names its state in place of "on" and "off", for a setting whose absence does not turn anything off
//   finish               adds what the server needs and the user does not type
import { send } from '../api/client.js';
import { pathOf, sendDocument } from '../api/s3.js';
import { addAt, at, parseXml, printXml } from '../api/xml.js';
import { button, iconButton } from '../ui/controls.js';
import { confirmDialog, formDialog } from '../ui/dialogs.js';
import { el, fill } from '../ui/dom.js';
import { editor } from '../ui/editor.js';
import { badge, guarded } from '../ui/layout.js';
import { say } from '../ui/messages.js';
import { applyValues, controlsOf, summaryOf } from './fields.js';

/** `draw` returns the content. It gets a function to call after a change, and one to say whether the setting is on. What the key may not read is left out. */
export async function settingCard({ title, about }, refused, draw) {
  if (refused) return null;
  const content = el('div.values');
  const state = el('span');
  const mark = (isOn, word) => fill(state, isOn ? badge(word ?? 'on', 'good') : badge(word ?? 'off'));
  const redraw = async () => fill(content, await guarded('', () => draw(changed, mark)));
  const changed = () => redraw().then(() => say(`${title}: saved.`));
  await redraw();
  return el('section.setting', { ariaLabel: title }, el('div', {}, el('div.row', {}, el('h3', {}, title), state), el('p.hint', {}, about)), content);
}

/** The text of a setting; "" if nothing is set. */
export async function readSetting(bucket, name) {
  try {
    return (await send('GET', pathOf(bucket), { query: { [name]: '' } })).body;
  } catch (error) {
    if (error.status === 404 && error.code !== 'NoSuchBucket') return '';
    throw error;
  }
}

/** Replaces the text `before`. Null deletes the setting. */
export async function writeSetting(bucket, name, before, text) {
  if (await readSetting(bucket, name) !== before) throw new Error('This setting was changed by someone else. Reload the page to see it.');
  const query = { [name]: '' };
  await (text === null ? send('DELETE', pathOf(bucket), { query }) : sendDocument('PUT', pathOf(bucket), query, text));
}

export const documentCard = (bucket, setting, no) => settingCard(setting, no(`s3:Get${setting.right}`), async (done, mark) => {
  const { title, fields, rule, noun, removal } = setting;
  const refused = no(`s3:Put${setting.right}`);
  const before = await readSetting(bucket, setting.query);
  const nothing = `<${setting.root}/>`;
  const copy = () => parseXml(before || nothing);
  const write = text => writeSetting(bucket, setting.query, before, text);
  const clear = () => write(removal === 'delete' ? null : nothing);
  const current = copy();
  mark(setting.isOn?.(current) ?? current.children.length > 0, setting.state?.(current));

  const edit = (heading, find) => formDialog(heading, controlsOf(fields, find(copy())), {
    done,
    work: values => {
      const root = copy();
      const node = find(root);
      applyValues(fields, node, values);
      setting.finish?.(node);
      return write(printXml(root));
    },
  });
  const asXml = button('Edit as XML', () => formDialog(title, editor(`${title} as XML`, printXml(current), checkXml), {
    kind: 'wide', work: ({ text }) => write(text), done,
  }), { kind: 'quiet', refused });

  if (!rule) {
    const isSet = current.children.length > 0;
    const remove = () => confirmDialog(`${title}: remove this setting?`, setting.none, { action: 'Remove', work: clear, done });
    return [
      isSet ? summaryOf(setting, current) : el('p.soft', {}, setting.none),
      el('div.row', {}, button('Edit', () => edit(title, root => root), { refused }),
        isSet && removal && button('Remove', remove, { refused: setting.removalRight ? no(setting.removalRight) : refused }), setting.hasMore && asXml),
    ];
  }

  const removeRule = index => confirmDialog(`Remove this ${noun}?`, 'The change applies at once.', {
    action: 'Remove', done,
    work: () => {
      const root = copy();
      at(root, rule)[index].remove();
      return removal === 'delete' && at(root, rule).length === 0 ? clear() : write(printXml(root));
    },
  });
  const rules = at(current, rule).map((node, index) => el('div.rule', {}, summaryOf(setting, node),
    iconButton('pen', `Edit ${noun} ${index + 1}`, () => edit(`${title}: edit the ${noun}`, root => at(root, rule)[index]), { refused }),
    iconButton('trash', `Remove ${noun} ${index + 1}`, () => removeRule(index), { refused })));
  const others = (setting.alike ?? []).flatMap(path => at(current, path)).map(node => el('div.rule', {}, summaryOf(setting, node)));
  return [
    rules.length + others.length ? [rules, others] : el('p.soft', {}, setting.none),
    el('div.row', {}, button(`Add ${noun}`, () => edit(`${title}: new ${noun}`, root => addAt(root, rule)), { refused }), setting.hasMore && asXml),
  ];
});

function checkXml(text) {
  try {
    parseXml(text);
    return [];
  } catch ({ line, column, message }) {
    return [{ line, column, message, isError: true }];
  }
}
