// Shows the result of a check with its next step.
import { el } from '../ui/dom.js';
import { badge, card } from '../ui/layout.js';

/** @type {(title: string, check: import('./checks.js').Check, footer?: unknown) => HTMLElement} */
export const checkCard = (title, { tone, state, text, step, command }, footer) => card(title, badge(state, tone),
  el('div.padded.stack.tight', {},
    el('p', {}, text), el('p', {}, el('strong', {}, 'Next step: '), step), command && el('pre.command', {}, command), footer));
