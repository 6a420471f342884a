// Formats times, sizes and names for people.

const minute = 60_000, hour = 60 * minute, day = 24 * hour;

// The agent's clock minus the browser's. All times on the page are the agent's.
let clockAhead = 0;
const now = () => Date.now() + clockAhead;

function span(milliseconds) {
  if (milliseconds < 9_950) return `${(Math.max(0, milliseconds) / 1000).toFixed(1)} s`;
  if (milliseconds < minute) return `${Math.round(milliseconds / 1000)} s`;
  if (milliseconds < hour) return `${Math.floor(milliseconds / minute)} min`;
  if (milliseconds < 2 * day) return `${Math.floor(milliseconds / hour)} h`;
  return `${Math.floor(milliseconds / day)} d`;
}

const dateFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const timeFormat = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' });
const stamp = time => `${dateFormat.format(time)} ${timeFormat.format(time)}`;

// Formats a time for a sentence, with its day unless that is today.
function clock(time) {
  const isOn = other => dateFormat.format(time) === dateFormat.format(other);
  if (isOn(now())) return timeFormat.format(time);
  return isOn(now() - day) ? `yesterday ${timeFormat.format(time)}` : stamp(time);
}

// Makes an element that shows the time since `since`. Every second, `growAges` updates all of these elements.
function age(since) {
  const element = make('time', { className: 'age', title: clock(since) }, ageText(since));
  element.since = since;
  return element;
}

function ageText(since) {
  const length = now() - since;
  return length < minute ? `${Math.max(0, Math.floor(length / 1000))} s` : span(length);
}

const ages = document.getElementsByClassName('age');
function growAges() {
  for (const element of ages) setText(element, ageText(element.since));
}

function size(bytes) {
  if (bytes < 1000) return `${bytes} B`;
  const power = bytes < 2 ** 20 ? 1 : bytes < 2 ** 30 ? 2 : 3, number = bytes / 1024 ** power;
  return `${number < 10 ? number.toFixed(1) : Math.round(number)} ${' KMG'[power]}iB`;
}

const percent = part => `${Math.round(100 * part)} %`;
const count = (number, word) => `${number} ${word}${number === 1 ? '' : 's'}`;

// Shows control characters as escapes, so that none of them turns or hides the text around it.
function visible(text) {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, character =>
    character === '\u200d' ? character : `\\u{${character.codePointAt(0).toString(16).toUpperCase()}}`);
}

// Quotes a name for a shell where that is needed. An escape in $'…' is how bash and zsh write a hidden character.
function quoted(name) {
  if (/^[\w@%+=:,.\/-]+$/.test(name)) return name;
  if (visible(name) === name) return `'${name.replaceAll("'", "'\\''")}'`;
  const escaped = visible(name.replace(/['\\]/g, '\\$&')).replace(/\\u\{(\w+)\}/g, (_, hex) =>
    `\\U${hex.padStart(8, '0')}`);
  return `$'${escaped}'`;
}

// A command about a member. A name that begins like an option stands behind "--".
const command = (verb, name) => `shoal ${verb} ${name.startsWith('-') ? '-- ' : ''}${quoted(name)}`;

// The length of the beginning that all words share, up to a separator.
function sharedLength(words) {
  let length = words.length < 2 ? 0 : words[0].length;
  for (const word of words) while (!word.startsWith(words[0].slice(0, length))) length--;
  while (length && !/[-._:\/]/.test(words[0][length - 1])) length--;
  return length;
}

const labelLimit = 22;
function cutInside(text) {
  const characters = [...text];
  if (characters.length <= labelLimit) return text;
  return `${characters.slice(0, 9).join('')}…${characters.slice(-12).join('')}`;
}

// Short labels for names, by name. Long names lose what all of them share, then their middle. Two names that
// would look alike keep their middle.
function shorten(names) {
  const isLong = names.some(name => name.length > 16);
  const start = isLong ? sharedLength(names) : 0;
  const end = isLong ? sharedLength(names.map(name => [...name.slice(start)].reverse().join(''))) : 0;
  const parts = names.map(name => visible(name.slice(start, name.length - end) || name));
  const uses = new Map();
  for (const part of parts) uses.set(cutInside(part), (uses.get(cutInside(part)) ?? 0) + 1);
  return new Map(names.map((name, index) => {
    const short = cutInside(parts[index]);
    return [name, uses.get(short) > 1 ? parts[index] : short];
  }));
}
