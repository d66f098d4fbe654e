// Asks for an access key or sends the user to a provider, and keeps the key for as long as the tab lives.
import { consoleAsk, fetchSettings, session } from './api/client.js';
import { assume, begin, finish, providers } from './api/openid.js';
import { button, field, form, submit } from './ui/controls.js';
import { el, fill } from './ui/dom.js';
import { notice, problem } from './ui/messages.js';

const PLAIN_WORDS = {
  SignatureDoesNotMatch: 'The secret key is wrong.',
  InvalidAccessKeyId: 'This access key is unknown, inactive or expired.',
  ExpiredToken: 'Your session has expired. Sign in again.',
  RequestTimeTooSkewed: 'The clock of this computer and that of the server differ by more than 15 minutes.',
};

/** Resolves when the server has accepted a key. */
export async function signIn(main) {
  document.title = 'Sign in · Predastore';
  const show = (about, ...content) => fill(main, el('section.card.signin', {},
    el('img', { src: './_/console/icon.svg', alt: '', width: 48, height: 48 }),
    el('h1', {}, 'Predastore'), el('p.soft', {}, about), content));
  let refusal;
  try {
    const identity = await finish();
    const kept = sessionStorage.getItem('keys');
    if (identity) return await enter(await assume(identity.token, await chooseRole(identity.roles, show)));
    if (kept) return await enter(JSON.parse(kept));
  } catch (error) {
    refusal = problem(error);
  }
  const choices = el('div.choices', { hidden: true });
  // Keys work without the list, so the form does not wait for it.
  providers().then(offered => {
    if (offered.length === 0 || !choices.isConnected) return;
    fill(choices, offered.map(({ arn, name }) => button(`Sign in with ${name}`, () => begin(arn), { kind: 'main' })));
    choices.hidden = false;
    main.querySelector('p.soft').textContent = 'Sign in with your account or an access key.';
    main.querySelector('form .main').classList.remove('main');
  }, () => {});
  return new Promise(resolve => {
    show('Sign in with an access key.', refusal, choices,
      form([
        field('Access key', 'id', { required: true, autocomplete: 'username' }),
        field('Secret key', 'secret', { required: true, type: 'password', autocomplete: 'current-password' }),
        el('details', {}, el('summary', {}, 'I have a session token'), field('Session token', 'token')),
      ], submit('Sign in', 'main'),
      ({ id, secret, token }) => enter({ id: id.trim(), secret: secret.trim(), token: token.trim() }).then(resolve)),
      el('p.hint', {}, 'The secret stays in this tab. It signs your requests and is never sent.'),
      !isSecureContext && notice('warn', 'bad', 'This page was loaded over plain HTTP. Others on the network can read your files, and change the page.'));
    main.querySelector('input').focus();
  });
}

/** Loads the page anew, so that no upload goes on with the key. */
export function signOut() {
  sessionStorage.clear();
  location.replace('./');
}

const chooseRole = (roles, show) => (roles.length === 1 ? roles[0] : new Promise(resolve => {
  show('Your groups allow several roles. Choose one for this session.', el('div.choices', {}, roles.map(role => button(role.name, () => resolve(role)))));
}));

async function enter(keys) {
  Object.assign(session, await fetchSettings(), { keys });
  try {
    Object.assign(session, await consoleAsk('caller'));
  } catch (error) {
    throw Object.assign(error, { message: PLAIN_WORDS[error.code] ?? error.message });
  }
  sessionStorage.setItem('keys', JSON.stringify(keys));
}
