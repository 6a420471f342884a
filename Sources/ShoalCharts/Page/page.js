// Draws the interactive pictures of a page. InteractiveChartData.swift describes their data.
'use strict';

const { tree, matrix, traffic } = JSON.parse(document.getElementById('data').textContent);
const $ = selector => document.querySelector(selector);
const [width, left, right] = [860, 76, 820];

// MARK: Tools

// Adds an element to a parent, in the parent's namespace. The text stays text.
function add(parent, tag, attributes = {}, text = '') {
  const element = document.createElementNS(parent.namespaceURI, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.textContent = text;
  return parent.appendChild(element);
}

function addLegend(parent, name, colour) {
  const item = add(parent, 'span');
  add(item, 'b').style.background = `var(--${colour})`;
  item.append(name);
}

// Writes a value in the largest unit that fits, with `digits` digits at most.
function scaled(value, units, digits = 4) {
  const [size, name] = units.find(([size]) => value >= size) ?? units[value ? units.length - 1 : 0];
  return `${Number((value / size).toPrecision(digits))} ${name}`;
}

const timeText = (seconds, digits) => scaled(seconds, [[1, 's'], [1e-3, 'ms'], [1e-6, 'µs']], digits);
const rateText = bytes => bytes ? scaled(bytes, [[1e6, 'MB/s'], [1e3, 'kB/s'], [1, 'B/s']]) : '0';
const greatest = values => values.reduce((most, value) => Math.max(most, value), 0);

// Returns round values from `from` to `to`, at most seven.
function ticks(from, to) {
  const power = 10 ** Math.floor(Math.log10((to - from) / 6));
  const step = [1, 2, 5, 10].map(factor => factor * power).find(step => step * 6 >= to - from);
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, place) => (first + place) * step);
}

// Draws a time axis below a plot, and returns the function that maps a time to its position.
function drawTimeAxis(svg, from, to, bottom) {
  const x = time => left + (time - from) / (to - from) * (right - left);
  const axis = add(svg, 'g', { class: 'axis' });
  for (const tick of ticks(from, to)) {
    add(axis, 'path', { d: `M${x(tick)} 0V${bottom + 5}` });
    add(axis, 'text', { x: x(tick), y: bottom + 20, 'text-anchor': 'middle' }, timeText(tick, 9));
  }
  svg.setAttribute('viewBox', `0 0 ${width} ${bottom + 28}`);
  return x;
}

// MARK: Who told whom

// Gives each member a row, so that the members that it has told follow directly below it.
function rowsOf(members) {
  const told = members.map(() => []), rows = [];
  members.forEach(({ teller }, index) => told[teller]?.push(index));
  let next = 0;
  const visit = index => {
    if (index in rows) return;
    rows[index] = next++;
    told[index].forEach(visit);
  };
  members.forEach(({ teller }, index) => teller === undefined && visit(index));
  members.forEach((_, index) => visit(index));
  return rows;
}

function drawTree({ caption, members, packets }) {
  const svg = $('#tree svg'), rows = rowsOf(members);
  const rowHeight = Math.min(20, 520 / members.length), hasNames = rowHeight >= 13;
  const y = index => 8 + (rows[index] + 0.5) * rowHeight;
  const times = members.map(member => member.time), first = Math.min(...times);
  const last = Math.max(greatest(times), first + 1e-6), end = last + (last - first) * 0.1;
  const x = drawTimeAxis(svg, first, end, 16 + rowHeight * members.length);
  const layers = {};
  for (const kind of ['duplicate', 'lost', 'told', 'again']) {
    layers[kind] = add(svg, 'g', { class: kind, 'stroke-width': members.length > 300 ? 0.6 : 1.3 });
  }
  for (const { from, to, sent, arrived, isRetransmission } of packets ?? []) {
    if (sent > end || sent < first) continue;
    const kind = arrived === undefined ? 'lost' : 'duplicate';
    // A lost packet ends where it was sent. A duplicate that arrives after the axis has ended is cut off.
    const d = `M${x(sent)} ${y(from)}L${x(Math.min(arrived ?? sent, end))} ${y(to)}`;
    const text = `${members[from].name} to ${members[to].name} at ${timeText(sent)}: ${kind}`;
    const layer = layers[isRetransmission && kind !== 'lost' ? 'again' : kind];
    const line = add(layer, 'path', { class: 'edge', d, opacity: layer === layers.again ? 0.35 : 1 });
    add(line, 'title', {}, text + (isRetransmission ? ' retransmission' : ''));
  }
  const dots = add(svg, 'g');
  members.forEach(({ name, time, teller, way, isOrigin, isRetransmission }, index) => {
    const kind = isRetransmission ? 'again' : 'told';
    if (teller !== undefined) {
      const start = x(members[teller].time), middle = (start + x(time)) / 2;
      const d = `M${start} ${y(teller)}C${middle} ${y(teller)} ${middle} ${y(index)} ${x(time)} ${y(index)}`;
      add(layers[kind], 'path', { class: 'edge', d });
    }
    const radius = isOrigin ? 4 : Math.max(1.5, Math.min(4, rowHeight / 2));
    const dot = add(dots, 'circle', { cx: x(time), cy: y(index), r: radius, class: isOrigin ? 'origin' : kind });
    add(dot, 'title', {}, `${name} at ${timeText(time)}, ${way}`);
    if (hasNames || time === first && !rows[index] || index === times.indexOf(last)) {
      add(dots, 'text', { class: 'name', x: x(time) + 7, y: y(index) + 4 }, name);
    }
  });
  for (const box of document.querySelectorAll('#tree input')) {
    box.parentElement.hidden = !packets;
    box.onchange = () => { layers[box.value].style.display = box.checked ? '' : 'none'; };
    box.onchange();
  }
  $('#tree .caption').textContent = `${caption} Each dot is a member, placed at the time when it learned.`;
  $('#tree').hidden = false;
}

// MARK: Traffic

// Moves the line that marks the moment of the matrix in the picture of the traffic.
let showMoment = () => {};

function drawTraffic({ interval, kinds, rates }) {
  const svg = $('#traffic svg'), bottom = 190, colours = ['grey', 'blue', 'green', 'amber', 'pink', 'red'];
  const highest = Math.max(1, greatest(rates.map(row => row.reduce((sum, rate) => sum + rate))));
  const y = rate => bottom - rate / highest * (bottom - 10);
  const x = drawTimeAxis(svg, 0, interval * rates.length, bottom);
  const axis = add(svg, 'g', { class: 'axis' });
  for (const tick of ticks(0, highest)) {
    add(axis, 'path', { d: `M${left} ${y(tick)}H${right}` });
    add(axis, 'text', { x: left - 6, y: y(tick) + 4, 'text-anchor': 'end' }, rateText(tick));
  }
  rates.forEach((row, place) => {
    let below = 0;
    row.forEach((rate, kind) => {
      if (!rate) return;
      const box = { x: x(place * interval), y: y(below + rate), width: x(interval) - left, height: bottom - y(rate) };
      const bar = add(svg, 'rect', { ...box, fill: `var(--${colours[kind]})`, 'shape-rendering': 'crispEdges' });
      add(bar, 'title', {}, `${kinds[kind]} at ${timeText(place * interval)}: ${rateText(rate)}`);
      below += rate;
    });
  });
  kinds.forEach((name, kind) => rates.some(row => row[kind]) && addLegend($('#traffic .legend'), name, colours[kind]));
  const playhead = add(svg, 'path', { id: 'playhead' });
  showMoment = time => playhead.setAttribute('d', `M${Math.min(right, x(time))} 0V${bottom}`);
  $('#traffic').hidden = false;
}

// MARK: Who believes what about whom

// The states of a cell, in the order of their numbers: what the legend says, and the colour.
const states = [
  ['unknown', 'unknown'], ['alive', 'alive'], ['suspect', 'amber'], ['dead', 'red'], ['left', 'pink'],
  ['alive, with the update', 'blue'], ['the observer is not running', 'stopped'], ['no record from the observer', 'grid'],
];

// Returns the cells of each frame.
function unpack({ labels, frames }) {
  let cells = new Uint8Array(labels.length ** 2);
  return frames.map(({ changes }) => {
    if (changes.length) cells = cells.slice();
    let place = 0;
    for (const change of changes) cells[place += change >> 5] = change & 31;
    return cells;
  });
}

// Returns the pixels of a cell's side, and those of the margin for names. Large matrices have no room for names.
const layoutOf = size => ({ side: Math.ceil(1000 / size), margin: size <= 32 ? 170 : 0 });

function paint(canvas, cells, labels) {
  const size = labels.length, { side, margin } = layoutOf(size), gap = side >= 16 ? 2 : 0, pen = canvas.getContext('2d');
  const style = getComputedStyle(canvas), colours = states.map(([, name]) => style.getPropertyValue(`--${name}`));
  canvas.width = canvas.height = margin + side * size;
  pen.translate(margin, margin);
  [pen.font, pen.textBaseline, pen.fillStyle] = ['26px system-ui, sans-serif', 'middle', style.color];
  for (const [place, name] of margin ? labels.entries() : []) {
    pen.textAlign = 'right';
    pen.fillText(name, -10, (place + 0.5) * side, margin - 10);
    pen.rotate(-Math.PI / 2);
    pen.textAlign = 'left';
    pen.fillText(name, 10, (place + 0.5) * side, margin - 10);
    pen.rotate(Math.PI / 2);
  }
  cells.forEach((cell, place) => {
    const fill = (state, opacity) => {
      [pen.fillStyle, pen.globalAlpha] = [colours[state], opacity];
      pen.fillRect(place % size * side, Math.floor(place / size) * side, side - gap, side - gap);
    };
    // Where only a part of a group is in a state, the colour of living members shines through.
    if ((cell & 3) < 3) fill(1, 1);
    fill(cell >> 2, [0.4, 0.6, 0.8, 1][cell & 3]);
  });
}

function drawMatrix({ labels, groupSize, frames, first, clockOffset }) {
  const canvas = $('#matrix canvas'), slider = $('#time'), button = $('#play'), unpacked = unpack(matrix);
  let timer = 0;
  function show() {
    const { time, correct } = frames[slider.value];
    paint(canvas, unpacked[slider.value], labels);
    const moment = clockOffset ? `${new Date((clockOffset + time) * 1e3).toISOString().slice(11, 21)} UTC` : timeText(time);
    slider.setAttribute('aria-valuetext', $('#moment').textContent = moment);
    $('#correct').hidden = Boolean(clockOffset);
    $('#correct').textContent = `${Math.floor(correct * 100)} % of the running members have a correct member list.`;
    showMoment(time);
  }
  function pause() {
    timer = clearInterval(timer);
    button.textContent = 'Play';
  }
  button.onclick = () => {
    if (timer) return pause();
    if (slider.value === slider.max || slider.valueAsNumber === first) slider.value = 0;
    button.textContent = 'Pause';
    timer = setInterval(() => {
      slider.stepUp();
      show();
      if (slider.value === slider.max) pause();
    }, 70);
  };
  slider.oninput = () => { pause(); show(); };
  canvas.onpointermove = ({ offsetX, offsetY }) => {
    const { side, margin } = layoutOf(labels.length);
    const index = offset => Math.floor((offset * canvas.width / canvas.clientWidth - margin) / side);
    const [row, column] = [index(offsetY), index(offsetX)], cell = unpacked[slider.value][row * labels.length + column];
    if (!(row in labels && column in labels)) return;
    const share = ['a few: ', 'about half: ', 'most: ', ''][cell & 3];
    $('#cell').textContent = `${labels[row]} about ${labels[column]}: ${share}${states[cell >> 2][0]}`;
  };
  const shown = new Set(frames.flatMap(({ changes }) => changes.map(change => change >> 2 & 7)));
  states.forEach(([name, colour], state) => shown.has(state) && addLegend($('#matrix .legend'), name, colour));
  const unit = groupSize > 1 ? `a group of up to ${groupSize} members` : 'a member';
  $('#matrix .caption').textContent = `Each row is ${unit}, and shows what it believes of the others. `
    + (groupSize > 1 ? 'A cell takes a colour as soon as one belief in it has that state, and deepens with more. ' : '')
    + 'The slider moves in smaller steps of time where more happens.';
  [slider.max, slider.value] = [frames.length - 1, first];
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', show);
  $('#matrix').hidden = false;
  show();
}

if (tree) drawTree(tree);
if (traffic) drawTraffic(traffic);
if (matrix) drawMatrix(matrix);
