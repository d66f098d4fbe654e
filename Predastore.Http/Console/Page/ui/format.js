// Numbers and times for people.
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });
const moments = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' });
const clocks = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' });

export const number = new Intl.NumberFormat('en', { maximumFractionDigits: 1 }).format;
export const count = (amount, noun) => `${number(amount)} ${noun}${amount === 1 ? '' : 's'}`;
export const time = when => (when ? dates.format(new Date(when)) : '');
export const moment = when => (when ? moments.format(new Date(when)) : '');
export const clock = when => clocks.format(new Date(when));
export const sum = (items, valueOf) => items.reduce((total, item) => total + (valueOf(item) ?? 0), 0);

export function size(bytes) {
  let unit = 0;
  for (; bytes >= 1024 && unit < UNITS.length - 1; unit++) bytes /= 1024;
  return `${number(bytes < 100 && unit > 0 ? bytes : Math.round(bytes))} ${UNITS[unit]}`;
}

export function span(seconds) {
  const [length, noun] = [[86_400, 'day'], [3600, 'hour'], [60, 'minute']].find(([unit]) => seconds >= 2 * unit) ?? [1, 'second'];
  return count(Math.floor(seconds / length), noun);
}
