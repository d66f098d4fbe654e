// Buttons, fields and forms.
import { debounced, el, fill, newId } from './dom.js';
import { icon } from './icons.js';
import { fail, problem, say } from './messages.js';

/**
 * A button that works once at a time and shows its errors. With `refused` it is locked, keeps its place in the tab order, and says why.
 * @type {(label: unknown, work: () => unknown, options?: Record<string, unknown>) => HTMLElement}
 */
export function button(label, work, { kind = '', picture, refused, ...options } = {}) {
  const shown = refused && label ? 'lock' : picture;
  const made = el(`button.${kind}`, {
    type: 'button', ...options, ...(refused && { ariaDisabled: true, title: refused }),
    onclick: () => (refused ? fail(new Error(refused)) : busy(made, work).catch(fail)),
  }, shown && icon(shown), label);
  return made;
}

export const iconButton = (picture, label, work, options) => button('', work, { kind: 'bare', picture, ariaLabel: label, title: label, ...options });
export const addButton = (label, work, refused) => button(label, work, { kind: 'main', picture: 'plus', refused });
export const submit = (label, kind = 'main') => el(`button.${kind}`, {}, label);

/** A form that gives its values to `work`, and shows an error above its buttons. */
export function form(fields, buttons, work) {
  const errors = el('div');
  const made = el('form.stack', {
    onsubmit: event => {
      event.preventDefault();
      fill(errors);
      busy(made, () => work(Object.fromEntries(new FormData(made)))).catch(error => {
        fill(errors, problem(error));
        made.lastChild.scrollIntoView({ block: 'nearest' });
      });
    },
  }, fields, errors, el('div.buttons', {}, buttons));
  return made;
}

/**
 * A control with its label. `choices` (texts, or pairs of value and label) make it a select; `suggestions` leave the text free.
 * @type {(label: string, name: string, options?: object) => HTMLElement}
 */
export function field(label, name, { hint, choices, suggestions, tag = 'input', ...options } = {}) {
  const id = newId();
  const common = { id, name, 'aria-describedby': hint && `${id}-hint`, ...options };
  const control = choices
    ? el('select', common, choices.map(option))
    : el(tag, { autocomplete: 'off', autocapitalize: 'off', spellcheck: false, list: suggestions && `${id}-list`, ...common });
  return el(options.type === 'checkbox' ? 'div.tick' : 'div.field', {},
    el('label', { htmlFor: id }, label),
    control,
    suggestions && el('datalist', { id: `${id}-list` }, suggestions.map(option)),
    hint && el('p.hint', { id: `${id}-hint` }, hint));
}

export function searchBox(label, value, search) {
  const input = el('input', {
    type: 'search', ariaLabel: label, placeholder: label, value, autocapitalize: 'off', spellcheck: false,
    oninput: debounced(() => input.isConnected && search(input.value)),
  });
  return el('div.search', {}, icon('search'), input);
}

export function copyField(label, value) {
  const lines = value.split('\n').length;
  const shown = field(label, '', { value, readOnly: true, onfocus: event => event.target.select(), ...(lines > 1 && { tag: 'textarea', rows: lines, wrap: 'off' }) });
  return el('div.copy', {}, shown,
    button('Copy', () => copy(value, () => shown.querySelector('[readonly]').select()), { picture: 'copy', ariaLabel: `Copy the ${label.toLowerCase()}` }));
}

/** Copies the text as it is shown, so that a control character in a name does not reach a terminal. */
export function copyCommand(command) {
  const shown = el('pre.command.grow', {}, command);
  return el('div.row', {}, shown, iconButton('copy', `Copy ${command}`, () => copy(shown.textContent, () => getSelection().selectAllChildren(shown))));
}

async function copy(text, select) {
  select();
  // A page on plain HTTP has no clipboard, but may copy what is selected.
  if (navigator.clipboard) await navigator.clipboard.writeText(text);
  else if (!document.execCommand('copy')) throw new Error('The browser did not copy. The text is selected: press Ctrl+C.');
  say('Copied.');
}

const option = choice => (Array.isArray(choice)
  ? el('option', { value: choice[0] }, choice[1])
  : el('option', { value: choice }, choice));

// Does not use `disabled`, because a disabled button loses the focus.
async function busy(element, work) {
  if (element.classList.contains('busy')) return;
  element.classList.add('busy');
  try {
    await work();
  } finally {
    element.classList.remove('busy');
  }
}
