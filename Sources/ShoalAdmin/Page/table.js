// The members as a table: its columns, and what each says of a member.

const isClockOff = ({ details }) => Math.abs(details.clockOffset) > 500;
const isReleaseOdd = ({ member }) => Boolean(member.release) && member.release !== commonRelease;

// The release that most members run. Other releases are marked.
let commonRelease = '';
function findCommonRelease() {
  const living = expected().filter(entry => isLiving(entry.process.member));
  const releases = groupBy(living, entry => entry.process.member.release);
  const [most] = [...releases].sort(([, first], [, second]) => second.length - first.length);
  if (!most || most[0] === commonRelease) return;
  commonRelease = most[0];
  for (const entry of entries.values()) changed.add(entry);
}

function clockText({ details: { clockOffset } }) {
  if (clockOffset === undefined) return '';
  const length = Math.abs(clockOffset);
  return (clockOffset < 0 ? '−' : '+') + (length < 1000 ? `${Math.round(length)} ms` : span(length));
}

function memoryText({ details: { storeBytes, storeLimit } }) {
  if (storeBytes === undefined) return '';
  return size(storeBytes) + (storeLimit ? `, ${percent(storeBytes / storeLimit)}` : '');
}

function loadText({ details: { load } }) {
  if (load?.cpu === undefined) return '';
  return `${percent(load.cpu)} CPU, ${count(load.openCalls, 'call')}`;
}

// The columns: title, the process's value to sort by, the cell's text, and whether the cell is marked.
const columns = [
  ['Name', ({ member }) => member.name],
  ['Status', ({ standing }) => urgency.indexOf(standing) + 1 || 9, ({ standing }) => standing],
  ['Since', process => -sinceOf(process)],
  ['Release', ({ member }) => member.release, ({ member }) => visible(member.release ?? ''), isReleaseOdd],
  ['Clock skew', ({ details }) => details.clockOffset, clockText, isClockOff],
  ['Round trip', ({ details }) => details.roundTrip,
    ({ details }) => details.roundTrip === undefined ? '' : `${details.roundTrip.toFixed(1)} ms`],
  ['Store memory', ({ details }) => details.storeBytes, memoryText],
  ['Partitions', ({ details }) => details.partitions, ({ details }) => String(details.partitions ?? '')],
  ['Load', ({ details }) => details.load?.cpu, loadText],
  ['Address', ({ member }) => member.address, ({ member }) => visible(member.address)],
];

// The number of the column to sort by, from 1; negative for descending order. Members without a value come last.
const sorting = () => Number(choices.sort) || 1;

function compareRows(first, second) {
  const [, valueOf] = columns[Math.abs(sorting()) - 1] ?? columns[0];
  const left = valueOf(first.process), right = valueOf(second.process);
  const isMissing = (left === undefined) - (right === undefined);
  const difference = typeof left === 'string' ? compareNames(left, right) : left - right;
  return isMissing || Math.sign(sorting()) * difference || compareNames(first.name, second.name);
}

const tableHead = make('div', { className: 'row head', role: 'row' }, ...columns.map(([title], index) => {
  const button = make('button', { className: 'plain' }, title);
  button.onclick = () => choose({ sort: String(sorting() === index + 1 ? -index - 1 : index + 1) });
  return make('div', { role: 'columnheader' }, button);
}));

function drawTableHead() {
  [...tableHead.children].forEach((cell, index) => {
    cell.ariaSort = Math.abs(sorting()) !== index + 1 ? 'none' : sorting() < 0 ? 'descending' : 'ascending';
  });
  return tableHead;
}

// Returns the table row of a member. The row takes over the member's button from its tile.
function rowOf(entry) {
  if (!entry.row) {
    entry.row = make('div', { className: 'row', role: 'row' }, ...columns.map(() => make('div', { role: 'cell' })));
    changed.add(entry);
  }
  const [first] = entry.row.children;
  if (entry.button.parentElement !== first) first.append(entry.button);
  return entry.row;
}

function drawRow({ row, process }) {
  columns.forEach(([title, , textOf, isOdd], index) => {
    const cell = row.children[index], since = sinceOf(process);
    if (title === 'Since') renew(cell, since, () => since ? [age(since)] : []);
    if (textOf) setText(cell, textOf(process));
    if (isOdd) setClass(cell, isOdd(process) ? 'odd' : '');
  });
}
