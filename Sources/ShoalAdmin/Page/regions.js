// The table of round trips between regions and zones. It is shown while members are in more than one of them.

// Returns where a member runs: its region and its zone, as far as it has these tags.
const placeOf = ({ region, zone }) => [region, zone].filter(Boolean).join('/');

// The agent's answer to `v1/rtt`, and the places and findings that the cluster had when it was asked.
let roundTrips = null, measuredFor = '', isMeasuring = false;

const places = () => [...new Set(expected().filter(entry => isLiving(entry.process.member))
  .map(entry => placeOf(entry.process.member.tags)))].sort();

// Measures again when a zone has come or gone, or when a cut between regions has begun or ended.
async function loadRoundTrips(isDue) {
  const cuts = status.health?.findings.map(({ cause }) => cause).filter(cause => cause.includes(' cannot reach '));
  const situation = JSON.stringify([places(), cuts]);
  if (isMeasuring || document.hidden || !isOpen || !isDue && situation === measuredFor) return;
  isMeasuring = true;
  roundTrips = places().length > 1 ? await load('v1/rtt') : null;
  measuredFor = situation;
  isMeasuring = false;
  refresh();
}

setInterval(() => loadRoundTrips(true), 30_000);

function drawRoundTrips() {
  loadRoundTrips(false);
  $('rtt').hidden = !(roundTrips?.places.length > 1);
  if ($('rtt').hidden) return;
  const title = place => visible(placeOf(place)) || 'no region';
  renew($('rtt').querySelector('table'), roundTrips, () => [
    make('tr', {}, make('td'), ...roundTrips.places.map(place => make('th', { scope: 'col' }, `to ${title(place)}`))),
    ...roundTrips.places.map((place, row) => make('tr', {}, make('th', { scope: 'row' }, title(place)),
      ...place.milliseconds.map((time, column) => makeRoundTrip(place, time, row === column)))),
  ]);
}

function makeRoundTrip({ measuredBy, members }, time, isOwnPlace) {
  if (time !== null) return make('td', {}, `${time.toFixed(time < 10 ? 2 : 0)} ms`);
  if (!measuredBy) return make('td', {}, 'unknown');
  return isOwnPlace && members === 1 ? make('td', {}, '–') : make('td', { className: 'away' }, 'no answer');
}
