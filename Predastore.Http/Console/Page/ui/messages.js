// Tells what happened. An error has the server's words and the id of its request.
import { el, fill } from './dom.js';
import { icon } from './icons.js';

const SHOWN_MS = 5000;
const SHOWN_MAX = 3;

/** `tone` is good, warn, bad or plain. */
export const notice = (tone, picture, ...content) => el(`div.notice.${tone}`, {}, icon(picture), el('div.grow', {}, content));

export function problem(error, ...actions) {
  const details = [error.code, error.request && `request ${error.request}`].filter(Boolean).join(' · ');
  return el('div.notice.bad', { role: 'alert' }, icon('bad'), el('div.grow', {}, el('p', {}, error.message), details && el('code', {}, details)), actions);
}

export function say(message) {
  const box = show(notice('good', 'good', message));
  setTimeout(() => box.remove(), SHOWN_MS);
}

/** The errors of one page say nothing about the next. */
export const clearErrors = () => document.querySelectorAll('#messages > .bad').forEach(error => error.remove());

/** An error stays until it is closed, or the user leaves its page. */
export function fail(error) {
  if (error.name !== 'AbortError') show(problem(error));
}

function show(box) {
  box.append(el('button.bare', { type: 'button', ariaLabel: 'Close this message', onclick: () => box.remove() }, icon('close')));
  // An open dialog covers everything else, also for screen readers.
  const inDialog = [...document.querySelectorAll('dialog[open] > .messages')].pop();
  const messages = document.getElementById('messages');
  if (inDialog) fill(inDialog, box);
  else messages.append(box);
  if (messages.children.length > SHOWN_MAX) messages.firstChild.remove();
  return box;
}
