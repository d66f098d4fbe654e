// Line drawings on a grid of 24 by 24.
import { svg } from './dom.js';

const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const PATHS = {
  archive: 'M3 5h18v4H3zM5 9v11h14V9M10 13h4',
  bad: `${circle(12, 12, 9)}M12 7.5v5.5M12 16.5v.01`,
  bars: 'M4 4v16h16M9 16v-5M13.5 16V7M18 16v-3',
  bell: 'M4.5 17h15L18 14v-4a6 6 0 0 0-12 0v4zM10 20.5h4',
  bucket: 'M4 6.5c0-3.5 16-3.5 16 0s-16 3.5-16 0l2 12c.5 2.7 11.5 2.7 12 0l2-12',
  clock: `${circle(12, 12, 9)}M12 7v5l3.5 2`,
  close: 'M6 6l12 12M18 6L6 18',
  copy: 'M9 9h11v11H9zM15 5V4H4v11h1',
  download: 'M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 20h14',
  file: 'M6 3h8l5 5v13H6zM14 3v5h5',
  folder: 'M3 5h6l2.5 3H21v11H3z',
  good: `${circle(12, 12, 9)}M8 12.5l3 3 5-6`,
  group: `${circle(9, 8, 3.5)}M2.5 20c0-7 13-7 13 0M16 4.7c3.5 1 3.5 5.6 0 6.6M18 15c2 .8 3.5 2.5 3.5 5`,
  key: `${circle(8, 16, 4)}M11 13l9-9M16.5 7.5l3 3`,
  leave: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
  link: 'M9.5 14.5l5-5M11 6.5l1.5-1.5a4.5 4.5 0 0 1 6.5 6.5L17.5 13M13 17.5L11.5 19A4.5 4.5 0 0 1 5 12.5L6.5 11',
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  menu: 'M4 7h16M4 12h16M4 17h16',
  moon: 'M20 14.5A8.5 8.5 0 1 1 9.5 4 7.5 7.5 0 0 0 20 14.5z',
  pen: 'M4 20l1-5L16 4l4 4L9 19zM13.5 6.5l4 4',
  picture: `M4 4h16v16H4zM4 17l5-5 8 8${circle(15, 9, 1.2)}`,
  plus: 'M12 5v14M5 12h14',
  pulse: 'M3 12h4l3-7 4 14 3-7h4',
  refresh: 'M20 5v4.5h-4.5M19.5 9.5A8 8 0 1 0 19.5 15',
  restore: 'M4 5v4.5h4.5M4.5 9.5A8 8 0 1 1 4.5 15',
  search: `${circle(10.5, 10.5, 6.5)}M15.5 15.5L20 20`,
  server: 'M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25h.01M7.5 16.75h.01',
  shield: 'M12 3l7.5 3v6c0 4.5-3.5 7.5-7.5 9-4-1.5-7.5-4.5-7.5-9V6z',
  sliders: `M4 7.5h8M17 7.5h3M4 16.5h3M12 16.5h8${circle(14.5, 7.5, 2.5)}${circle(9.5, 16.5, 2.5)}`,
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  upload: 'M12 16V5M7.5 9L12 4.5 16.5 9M5 20h14',
  user: `${circle(12, 8, 4)}M4.5 20.5c0-7.5 15-7.5 15 0`,
  video: 'M3 5h18v14H3zM10 9l5 3-5 3z',
};

export const icon = name => svg('svg', { class: `icon icon-${name}`, viewBox: '0 0 24 24', 'aria-hidden': true }, svg('path', { d: PATHS[name] }));
