// Modal dialogs. The browser keeps the focus inside them, and closes them on Escape.
import { button, form, iconButton, submit } from './controls.js';
import { el, fill } from './dom.js';

export function dialog(title, content, { kind = '', onclose } = {}) {
  const body = el('div.body.stack', {}, content);
  const made = el(`dialog.${kind}`, { ariaLabel: title, onclose },
    el('div.top', {}, el('h2.grow', {}, title), iconButton('close', 'Close', () => made.close())),
    el('div.messages', { ariaLive: 'polite' }),
    body);
  made.addEventListener('close', () => made.remove());
  document.body.append(made);
  made.showModal();
  body.querySelector('input, select, textarea, button')?.focus({ preventScroll: true });
  return made;
}

/**
 * A form that stays open until `work` succeeds. `done` then gets its result.
 * @type {(title: string, fields: unknown, options: Record<string, unknown>) => HTMLDialogElement}
 */
export function formDialog(title, fields, { action = 'Save', isDanger, kind, work, done }) {
  const buttons = [button('Cancel', () => made.close()), submit(action, isDanger ? 'danger' : 'main')];
  const made = dialog(title, form(fields, buttons, async values => {
    const result = await work?.(values);
    made.close();
    done?.(result, values);
  }), { kind });
  return made;
}

/** Asks before something that cannot be undone. */
export function confirmDialog(question, consequence, options) {
  const made = formDialog(question, [el('p', {}, consequence), options.fields], { action: 'Delete', isDanger: true, ...options });
  made.ariaDescription = consequence;
}

/** Runs long work, which gets a function to tell its progress and a signal. Closing the dialog stops it. */
export async function withProgress(title, work) {
  const stop = new AbortController();
  const state = el('p', { role: 'status' }, 'Starting…');
  const content = [state, el('progress', { ariaLabel: title }), el('div.buttons', {}, button('Stop', () => made.close()))];
  const made = dialog(title, content, { onclose: () => stop.abort() });
  try {
    return await work(text => { fill(state, text); }, stop.signal);
  } finally {
    made.close();
  }
}
