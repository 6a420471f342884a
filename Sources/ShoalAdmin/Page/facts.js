// The small tiles: members by zone, coordinator and voters, partitions, memory, traffic.

// Returns the members that should be running: all that have not left.
const expected = () => [...entries.values()].filter(entry => entry.process.standing !== 'left');
const livingOf = members => members.filter(entry => isLiving(entry.process.member)).length;
const tally = members => `${livingOf(members)} of ${members.length}`;

// Shows a tile with its figure and its picture, or hides it when there is nothing to show.
function drawFact(id, figure, data, makePicture) {
  const tile = $(id);
  tile.hidden = !figure;
  if (!figure) return;
  setText(tile.querySelector('.figure'), figure);
  renew(tile.querySelector('div'), data, makePicture);
}

function drawFacts() {
  drawZones();
  drawAgreement();
  drawSeats();
  drawPartitions();
  drawStores();
  drawActors();
  drawRoundTrips();
}

const zoneLimit = 4;

function drawZones() {
  const members = expected();
  const missing = ([, zone]) => zone.length - livingOf(zone);
  // The zones that lack the greatest number of members come first, since the tile may not have room for all zones.
  const zones = [...groupBy(members, entry => placeOf(entry.process.member.tags))].sort((first, second) =>
    missing(second) - missing(first) || compareNames(first[0], second[0]));
  setText($('count'), tally(members));
  drawFact('zones', tally(members), zones.map(([name, zone]) => [name, tally(zone)]), () => {
    const more = zones.length > zoneLimit ? [make('small', {}, `and ${zones.length - zoneLimit} more zones`)] : [];
    return [...zones.slice(0, zoneLimit).map(makeZone), ...more];
  });
}

function drawAgreement() {
  const { living, asked, agreeing, silent, older } = agreement ?? {};
  const parts = [`${agreeing} of ${asked - older} ${asked < living ? 'asked ' : ''}members agree`,
    silent && `${silent} did not answer`, older && `${older} run an older release`];
  // The answers are outdated once a member has come or gone.
  setText($('agreement'), living === livingOf(expected()) ? parts.filter(Boolean).join('; ') : '');
}

function makeZone([name, members]) {
  const part = livingOf(members) / members.length;
  const { tags } = members[0].process.member;
  const find = ['region', 'zone'].filter(tag => tags[tag]).map(tag => `${tag}=${tags[tag]}`).join(' ');
  const row = make('button', { className: 'plain zone', title: `Show ${visible(name) || 'all'}` },
    make('span', {}, visible(name) || 'no zone'), bar([part, 'well'], [1 - part, 'dead']),
    make('span', {}, tally(members)));
  row.onclick = () => choose({ find });
  return row;
}

const short = name => entries.get(name)?.label ?? visible(name);

// Whether a majority of the voters is missing. The agent then refuses an election.
function lacksQuorum() {
  const { seats } = status;
  return Boolean(seats?.length) && 2 * seats.filter(seat => seat.present).length <= seats.length;
}

function drawSeats() {
  const { coordinator, seats } = status;
  const figure = coordinator ? `★ ${short(coordinator.name)}` : lacksQuorum() ? 'quorum lost' : 'none';
  drawFact('seats', figure, [seats, !coordinator && role], () => [
    ...(seats?.length ? [make('p', { className: 'seats' }, ...seats.map(makeSeat))] : []),
    ...(seats?.length ? [make('small', {}, spare(seats))] : []),
    ...(coordinator || lacksQuorum() ? [] : [make('p', { className: 'offer' }, offerFor('elect', ''))]),
  ]);
}

const makeSeat = ({ name, present }) => make('span', { className: present ? '' : 'away' },
  `${present ? signs.alive : signs.dead} ${name ? short(name) : 'empty'}`);

function spare(seats) {
  const present = seats.filter(seat => seat.present).length;
  const more = present - Math.floor(seats.length / 2) - 1;
  const advice = more < 0 ? `${-more} more needed; if they are lost permanently, run "shoal recover".`
    : more ? `Tolerates ${count(more, 'more failure')}.`
    : 'Tolerates no more failures.';
  return `${present} of ${count(seats.length, 'voter')}. ${advice}`;
}

function drawPartitions() {
  const { count: all, copies, wantedCopies, incomplete, lost } = status.partitions ?? {};
  const isShort = copies < wantedCopies;
  const figure = all && (lost ? `${lost} unavailable` : incomplete ? `${incomplete} under-replicated`
    : isShort ? `${copies} of ${wantedCopies} replicas` : 'all replicated');
  const more = incomplete > lost ? ` ${incomplete - lost} more are under-replicated.` : '';
  drawFact('partitions', figure, [all, copies, incomplete, lost], () => [
    bar([1 - incomplete / all, isShort ? 'suspect' : 'well'], [(incomplete - lost) / all, 'suspect'], [lost / all, 'dead']),
    make('small', {}, lost ? `They have too few live replicas.${more}`
      : `${all} partitions, ${count(copies, 'replica')} each`),
  ]);
}

function drawStores() {
  const { bytes, limit } = status.stores ?? {}, part = bytes / limit;
  drawFact('stores', bytes >= 0 && size(bytes), [bytes, limit], () => limit
    ? [bar([part, part > 0.9 ? 'dead' : 'well']), make('small', {}, `${percent(part)} of ${size(limit)}`)] : []);
}

// Draws the tile about distributed actors: their number by type, and the method with the longest call.
function drawActors() {
  const all = expected().filter(entry => isLiving(entry.process.member)).flatMap(entry =>
    (entry.process.details.actors ?? []).map(actors => ({ ...actors, member: entry.name })));
  const types = [...groupBy(all, actors => actors.type)].map(([type, places]) =>
    [type, places.reduce((sum, { running }) => sum + running, 0), places.filter(({ running }) => running).length]);
  types.sort((first, second) => second[1] - first[1] || compareNames(first[0], second[0]));
  const slow = all.flatMap(({ type, member, slow }) => slow.map(method => ({ type, member, ...method })))
    .sort((first, second) => second.longest - first.longest)[0];
  const running = types.reduce((sum, [, count]) => sum + count, 0);
  drawFact('actors', all.length && `${running} running`, [types, slow?.longest], () => [
    ...types.slice(0, zoneLimit).map(([type, running, members]) =>
      make('small', {}, `${visible(type)}: ${running} on ${count(members, 'member')}`)),
    ...(types.length > zoneLimit ? [make('small', {}, `and ${types.length - zoneLimit} more types`)] : []),
    ...(slow ? [make('small', {}, `Longest call: ${visible(`${slow.type}.${slow.name}`)}, `
      + `${span(1000 * slow.longest)} on ${short(slow.member)}`)] : []),
  ]);
}

// The bytes that the agent has sent in each of the last 60 seconds.
const sent = [];
function drawTraffic() {
  sent.push(status.bytesPerSecond);
  if (sent.length > 60) sent.shift();
  const highest = Math.max(1, ...sent);
  const points = sent.map((bytes, index) => `${60 - sent.length + index} ${19 - Math.round(18 * bytes / highest)}`);
  $('traffic').querySelector('path').setAttribute('d', `M${points.join('L')}`);
  setText($('traffic').querySelector('.figure'), `${size(status.bytesPerSecond)}/s`);
}
