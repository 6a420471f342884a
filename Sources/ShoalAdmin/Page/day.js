// The timeline: the last 24 hours as a strip with a lane for each kind of event, and the events as a list below.

const lanes = ['deaths', 'warnings', 'restarts', 'coordinator', 'other'];
const hiddenLanes = new Set();
// The timeline is divided into blocks of ten minutes.
const blockLength = 10 * minute, blocks = day / blockLength;
const stripStart = () => (Math.floor(now() / blockLength) + 1 - blocks) * blockLength;

// The period that the user has selected in the timeline, { from, to }; null for the latest events.
let picked = null;
let eventLimit = 12;
let drawnDay = '';
// A number that rises when the shown events may have changed. The timeline is drawn again only then.
let timelineRevision = 0;

for (const lane of lanes) {
  const box = make('input', { type: 'checkbox', checked: true });
  box.onchange = () => {
    if (box.checked) hiddenLanes.delete(lane);
    else hiddenLanes.add(lane);
    timelineRevision++;
    refresh();
  };
  $('lanes').append(make('label', {}, box, lane));
}

function drawDay() {
  const state = JSON.stringify([timelineRevision, stripStart(), picked, eventLimit, knownSince]);
  if (state === drawnDay) return;
  drawnDay = state;
  drawMarks();
  drawHours();
  drawPicked();
  drawEvents();
}

function drawMarks() {
  const start = stripStart();
  const shown = timelineItems.filter(timelineItem => !timelineItem.isHidden && !hiddenLanes.has(timelineItem.lane) && timelineItem.time >= start);
  const marks = groupBy(shown, timelineItem => timelineItem.lane);
  lanes.forEach((lane, row) => {
    const shapes = [...groupBy(marks.get(lane) ?? [], timelineItem => Math.floor((timelineItem.time - start) / blockLength))];
    $('plot').querySelector(`.${lane}`).setAttribute('d', shapes.map(([block, { length }]) =>
      // Draws a mark that is higher the more events it stands for: one event takes a third of the lane, eight fill
      // it.
      `M${block} ${row + 0.92}h.8v-${Math.min(0.84, 0.3 + 0.18 * Math.log2(length))}h-.8z`).join(''));
  });
}

const share = time => `${Math.min(100, Math.max(0, 100 * (time - stripStart()) / day))}%`;

function drawHours() {
  $('unknown').style.width = share(knownSince);
  renew($('hours'), stripStart(), () => {
    const labels = [];
    const time = new Date(stripStart() + 1.5 * hour);
    time.setMinutes(0, 0, 0);
    for (; time < stripStart() + day - hour; time.setHours(time.getHours() + 1)) {
      if (time.getHours() % 3) continue;
      const text = time.getHours() ? timeFormat.format(time).slice(0, 5) : dateFormat.format(time);
      const label = make('span', { className: time.getHours() % 6 ? 'minor' : '' }, text);
      label.style.left = share(time.getTime());
      labels.push(label);
    }
    return labels;
  });
}

function drawPicked() {
  $('picked').hidden = $('latest').hidden = !picked;
  const text = picked ? `${clock(picked.from)} to ${timeFormat.format(picked.to)}` : 'The latest events';
  setText($('range').firstElementChild, picked ? text : `${text}. Click or drag in the strip to see another time.`);
  $('plot').ariaValueText = text;
  $('plot').ariaValueMax = String(blocks);
  $('plot').ariaValueNow = String(picked ? Math.round((picked.from - stripStart()) / blockLength) : blocks);
  if (!picked) return;
  $('picked').style.left = share(picked.from);
  $('picked').style.width = `calc(${share(picked.to)} - ${share(picked.from)})`;
}

function drawEvents() {
  const shown = timelineItems.filter(timelineItem => !timelineItem.isHidden && !hiddenLanes.has(timelineItem.lane)
    && (!picked || timelineItem.time >= picked.from && timelineItem.time < picked.to)).reverse();
  const runs = foldRuns(shown);
  arrange($('events'), runs.slice(0, eventLimit).map(drawRun));
  $('no-events').hidden = shown.length > 0;
  $('more-events').hidden = runs.length <= eventLimit;
}

// Verbs for lines of the list that stand for several events. More than three events with one of these signs share a
// line, if each came less than a minute after the one before.
const verbs = { [signs.dead]: 'died', '↻': 'restarted', '+': 'joined' };

function foldRuns(timelineItems) {
  const runs = [];
  for (const timelineItem of timelineItems) {
    const last = runs.at(-1)?.at(-1);
    if (verbs[timelineItem.sign] && last?.sign === timelineItem.sign && last.time - timelineItem.time < minute) runs.at(-1).push(timelineItem);
    else runs.push([timelineItem]);
  }
  return runs.flatMap(run => run.length > 3 ? [run] : run.map(timelineItem => [timelineItem]));
}

function drawRun(run) {
  const first = run.at(-1);
  if (run.length === 1) return first.item ??= makeLine(first, true);
  if (!first.run) {
    first.run = makeLine({ ...first, text: '', why: '' }, false);
    first.run.lastChild.append(make('details', {}, make('summary'), make('ol')));
  }
  const [summary, list] = first.run.querySelector('details').children;
  const names = count(new Set(run.map(timelineItem => timelineItem.name)).size, 'member');
  setText(summary, `${names} ${verbs[first.sign]} within ${span(run[0].time - first.time)}`);
  arrange(list, run.map(timelineItem => timelineItem.item ??= makeLine(timelineItem, true)));
  return first.run;
}

function makeLine({ time, lane, sign, name, text, why }, hasName) {
  return make('li', {},
    make('time', { dateTime: new Date(time).toISOString(), title: new Date(time).toISOString() }, stamp(time)),
    make('span', { className: `sign ${lane}` }, sign),
    make('div', {}, ...(hasName && name ? [nameButton(name), ' '] : []), visible(text),
      ...(why ? [make('p', { className: 'why' }, visible(why))] : [])));
}

function pick(from, to) {
  picked = from ? { from, to } : null;
  eventLimit = from ? 100 : 12;
  refresh();
}

// MARK: Selecting a period of the timeline

function timeAt(event) {
  const place = $('plot').getBoundingClientRect();
  const block = Math.floor(blocks * (event.clientX - place.left) / place.width);
  return stripStart() + Math.min(blocks - 1, Math.max(0, block)) * blockLength;
}

let dragStart = null;
$('plot').onpointerdown = event => {
  dragStart = timeAt(event);
  $('plot').setPointerCapture(event.pointerId);
  // A click selects half an hour of the timeline.
  pick(dragStart - blockLength, dragStart + 2 * blockLength);
};
$('plot').onpointermove = event => {
  const time = timeAt(event);
  if (dragStart === null || time === dragStart) return;
  pick(Math.min(time, dragStart), Math.max(time, dragStart) + blockLength);
};
$('plot').onpointerup = $('plot').onpointercancel = () => dragStart = null;

$('plot').onkeydown = event => {
  const steps = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -6, PageUp: 6 }[event.key];
  if (event.key === 'Escape') pick();
  if (!steps) return;
  event.preventDefault();
  const last = stripStart() + day - 3 * blockLength;
  const from = Math.max(stripStart(), Math.min(last, (picked?.from ?? last) + steps * blockLength));
  pick(from, from + 3 * blockLength);
};

$('latest').onclick = () => pick();
$('more-events').onclick = () => {
  eventLimit += 50;
  refresh();
};
