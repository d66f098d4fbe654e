// Lets a new tab use the sign-in of an open one. The key passes between the tabs in memory, so it still ends with the last tab.
// Every page of the origin can use the channel. So a console below a path of another site keeps each key in its own tab.
import { home } from './client.js';

/** @typedef {{ id: string, secret: string, token: string }} Keys */

const channel = new URL(home).pathname === '/' ? new BroadcastChannel('sign-in') : null;

export const sharesSignIn = channel !== null;

/**
 * Never resolves if no other tab is signed in.
 * @returns {Promise<Keys>}
 */
export const keysOfOtherTab = () => new Promise(resolve => {
  channel?.addEventListener('message', ({ data }) => data.keys && resolve(data.keys));
  channel?.postMessage({ asks: true });
});

/**
 * Answers new tabs, and calls `leave` when another tab signs out of the same key.
 * @type {(keys: Keys, leave: () => void) => void}
 */
export function offerKeys(keys, leave) {
  if (!channel) return;
  channel.onmessage = ({ data }) => {
    if (data.asks) channel.postMessage({ keys });
    if (data.signedOut !== keys.id) return;
    channel.onmessage = null;
    leave();
  };
}

/** @param {Keys} keys */
export function withdrawKeys({ id }) {
  if (!channel) return;
  channel.onmessage = null;
  channel.postMessage({ signedOut: id });
}
