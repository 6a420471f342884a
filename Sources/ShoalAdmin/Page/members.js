// All members as tiles, as squares when there are many, or as a table; with search and groups.

// Reads the user's choices from the page's URL: find, group, table, sort, member. A copied link thus shows the page
// with the same choices.
const readChoices = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
let choices = readChoices(), writing = 0;

function choose(change) {
  choices = Object.fromEntries(Object.entries({ ...choices, ...change }).filter(([, value]) => value));
  // Waits for a pause in typing, because browsers refuse to change the URL at every key that is pressed.
  clearTimeout(writing);
  writing = setTimeout(() => history.replaceState(null, '', `#${new URLSearchParams(choices)}`), 300);
  showChoices();
}

function showChoices() {
  if ($('find').value !== (choices.find ?? '')) $('find').value = choices.find ?? '';
  $('table').ariaPressed = String(Boolean(choices.table));
  arrangedAt = 0;
  refresh();
}

addEventListener('hashchange', () => {
  choices = readChoices();
  showChoices();
});
$('find').oninput = () => choose({ find: $('find').value });
$('group').onchange = () => choose({ group: $('group').value });
$('table').onclick = () => choose({ table: choices.table ? '' : '1' });

const { compare: compareNames } = new Intl.Collator('en', { numeric: true });

// How long members that left stay on the page, so that a restart moves no tiles. Later only a search finds them.
const farewell = 10 * minute;

function isShown({ process: { member, standing, since } }, words) {
  if (!words.length) return standing !== 'left' || now() - since < farewell;
  const tags = Object.entries(member.tags).map(tag => tag.join('='));
  const text = [member.name, standing, member.address, member.id, member.release, ...tags].join(' ').toLowerCase();
  return words.every(word => text.includes(word));
}

// More members than this are shown as small squares.
const tileLimit = 200;
// The most members that are shown at once. More elements would make the browser slow.
const shownLimit = 2000;
let view = '', arrangedAt = 0;

function drawMembers() {
  if (changed.size) findCommonRelease();
  // How old the order of members may get, in milliseconds. Arranging a thousand members at every event would keep
  // the browser busy.
  const patience = isRearranged || choices.table ? 900 : minute;
  if (now() - arrangedAt > patience) arrangeMembers();
  const risk = status.risks?.all;
  setText($('hold'), risk ? `Do not restart any running member now: ${visible(risk)}.` : '');
  for (const entry of changed) if (entry.button) drawMember(entry);
}

function arrangeMembers() {
  isRearranged = false;
  // The first members appear as soon as they arrive.
  arrangedAt = entries.size ? now() : 0;
  const words = (choices.find ?? '').toLowerCase().split(/\s+/).filter(Boolean);
  const found = [...entries.values()].filter(entry => isShown(entry, words));
  const shown = found.length > shownLimit ? mostNotable(found) : found;
  const [part, all] = [shown, found].map(list => list.length.toLocaleString('en'));
  setText($('some'), part === all ? '' : `${part} of ${all} members are shown, with those in trouble. Search for others.`);
  const next = choices.table ? 'rows' : shown.length > tileLimit ? 'squares' : 'tiles';
  // Tiles, squares and table differ in what they show of a member, so all members are drawn again.
  if (view !== next) for (const entry of entries.values()) changed.add(entry);
  view = next;
  label(shown);
  shown.sort(choices.table ? compareRows : (first, second) => compareNames(first.name, second.name));
  const groupOf = entry => choices.group ? entry.process.member.tags[choices.group] ?? '' : '';
  const groups = groupBy(found, groupOf);
  const boxes = [...groupBy(shown, groupOf)].sort(([first], [second]) => compareNames(first, second))
    .map(([title, members]) => drawGroup(title, members, groups.get(title)));
  const box = $('members');
  setClass(box, view);
  box.role = choices.table ? 'table' : 'group';
  arrange(box, choices.table ? [drawTableHead(), ...boxes] : boxes);
  $('none').hidden = shown.length > 0 || !entries.size;
  if (!shown.some(entry => entry.button === tabStop)) moveTabStop(shown[0]?.button);
  offerGroups();
}

// Chooses the members to show of too many: the coordinator, those in trouble, and then others.
function mostNotable(found) {
  const ranks = groupBy(found, entry => isChief(entry) ? 0 : urgency.indexOf(entry.process.standing) + 1 || 9);
  return [...ranks].sort(([first], [second]) => first - second).flatMap(([, members]) => members.slice(0, shownLimit))
    .slice(0, shownLimit);
}

function label(shown) {
  const labels = shorten(shown.map(entry => entry.name));
  for (const entry of shown) {
    if (entry.label !== labels.get(entry.name)) changed.add(entry);
    entry.label = labels.get(entry.name);
  }
  const longest = Math.max(0, ...shown.map(entry => entry.label.length));
  $('members').style.setProperty('--label', `${Math.min(longest, labelLimit)}ch`);
}

const groupBoxes = new Map();
function drawGroup(title, shown, members) {
  const key = JSON.stringify([choices.table, choices.group, title]);
  if (!groupBoxes.has(key)) groupBoxes.set(key, makeGroup());
  const { box, head, list } = groupBoxes.get(key);
  box.firstElementChild.hidden = !choices.group;
  setText(head, `${visible(title || `no ${choices.group}`)}: ${tally(members)}`);
  arrange(list, shown.map(elementOf));
  return box;
}

function makeGroup() {
  const head = choices.table ? make('div', { role: 'rowheader' }) : make('h3');
  const list = make('div', { className: 'list', role: choices.table ? 'presentation' : 'group' });
  const box = make('div', { className: 'group', role: choices.table ? 'rowgroup' : 'group' },
    choices.table ? make('div', { role: 'row' }, head) : head, list);
  return { box, head, list };
}

function elementOf(entry) {
  if (!entry.button) {
    entry.button = make('button', { className: 'member', tabIndex: -1 });
    entry.button.entry = entry;
    changed.add(entry);
  }
  return choices.table ? rowOf(entry) : entry.button;
}

function offerGroups() {
  const tags = new Set([...entries.values()].flatMap(entry => Object.keys(entry.process.member.tags)));
  if (choices.group) tags.add(choices.group);
  renew($('group'), [...tags].sort(), () =>
    [new Option('nothing', ''), ...[...tags].sort().map(tag => new Option(visible(tag), tag))]);
  $('group').value = choices.group ?? '';
}

// MARK: Drawing one member

const caution = document.querySelector('.caution');

function drawMember(entry) {
  const { process, button, lostZone } = entry, { standing } = process;
  const risk = status.risks?.members?.[entry.name], coordinates = isChief(entry);
  const text = visible(`${entry.name}: ${standing}`
    + (urgency.includes(standing) ? `, ${causeOf(process, lostZone)}` : '') + (coordinates ? ', coordinator' : '')
    + (risk ? `. Do not restart it now: ${risk}` : ''));
  if (button.title !== text) button.ariaLabel = button.title = text;
  setClass(button, `member ${standing}${coordinates ? ' chief' : ''}${risk ? ' risky' : ''}`);
  const sign = coordinates && standing === 'alive' ? '★' : signs[standing];
  const [words, since, after = ''] = view === 'tiles' ? noteOf(entry) : [''];
  const data = [view, sign, entry.label, words, since, after, Boolean(risk)];
  renew(button, data, () => view === 'squares' ? [sign] : [
    make('span', { className: 'sign' }, sign), make('span', { className: 'label' }, entry.label),
    ...(risk ? [caution.cloneNode(true)] : []),
    ...(words ? [make('span', { className: 'note' }, words, ...(since ? [' ', age(since), after] : []))] : []),
  ]);
  if (entry.row) drawRow(entry);
}

// Returns the text below the name on a tile: words, the start of a time span, and words after it.
function noteOf(entry) {
  const { process, lostZone } = entry, { standing, since } = process;
  if (standing === 'left' || standing === 'draining') return [standing, since];
  if (lostZone) return ['cut off with its zone', since];
  if (standing !== 'alive') return [causeOf(process).split(':')[0], since];
  if (isClockOff(process)) return [`clock ${clockText(process)}`];
  if (isReleaseOdd(process)) return [`release ${visible(process.member.release)}`];
  const start = startOf(process), restarts = restartCount(entry);
  if (restarts && now() - start < hour) return ['↻', start, ` ago${restarts > 1 ? `, ${restarts}×` : ''}`];
  return start ? ['up', start] : ['alive'];
}
