// The list "Needs attention": a card for each member in trouble, until it is back, replaced, forgotten or dismissed.

const urgency = ['dead', 'suspect', 'silent', 'impaired', 'draining'];

// What each impairment of a member means, and what to do about it.
const impairments = {
  disk: ['disk fails', 'Free disk space, or repair the disk.'],
  tcp: ['TCP fails', 'Check its firewall and its sidecar.'],
  packetLoss: ['heavy packet loss', 'Check its network card, cable and switch port.'],
  service: ['health check fails', 'Check its service. This command shows the last failure.'],
  starting: ['service is starting', 'It gets calls when its health check has passed.'],
};
const impairmentOf = member => Object.entries(impairments).find(([name]) => member.impairments?.includes(name))?.[1];

// Returns what is wrong with a member, in a few words from the agent's evidence `why`, and what to do about it.
function diagnose({ standing, member, why, details }, lostZone) {
  if (standing === 'impaired') return impairmentOf(member) ?? ['cause unknown', 'Read its log.'];
  if (standing === 'draining') {
    return ['drained by an operator', details?.partitions ? `It still has ${count(details.partitions, 'partition')}.`
      : 'End the drain when the maintenance is over.'];
  }
  if (standing === 'silent') return ['does not answer', 'Check the load on its machine.'];
  if (why?.includes('the process is gone')) {
    return ['process gone', 'Start it again, or evict it if it is gone for good.'];
  }
  if (why?.includes('it is paused')) return ['process paused', 'Resume the process, or restart it.'];
  if (lostZone) {
    return [`all of zone ${visible(lostZone)} at once: probably a network partition`,
      'They may still be running as a separate cluster. Check the network between the zones.'];
  }
  if (standing === 'suspect') return ['no answer so far', 'It has a few seconds to answer.'];
  if (!why) return ['no answer: cause unknown', 'Check its process, its machine and its network.'];
  return ['no answer: machine or network', 'Check its machine, then its network.'];
}

const causeOf = (process, lostZone) => diagnose(process, lostZone)[0];

// Marks members that died within two seconds, as the last living ones of their zone. Probably the network to the
// zone has failed, and these members still run.
function findLostZones() {
  for (const [zone, members] of groupBy(expected(), ({ process: { member } }) =>
    member.tags.zone && placeOf(member.tags))) {
    const isEmpty = zone && members.every(entry => entry.process.standing === 'dead');
    const last = isEmpty ? members.reduce((latest, entry) => Math.max(latest, entry.process.since), 0) : 0;
    const together = members.filter(({ process }) =>
      isEmpty && process.since > last - 2000 && causeOf(process).startsWith('no answer'));
    for (const entry of members) {
      const lostZone = together.length > 1 && together.includes(entry) ? zone : undefined;
      if (entry.lostZone !== lostZone) changed.add(entry);
      entry.lostZone = lostZone;
    }
  }
}

// Returns the agent's sentence that it cannot reach a member's region; undefined while it can.
function cutOf({ process: { member, standing } }) {
  const end = ` cannot reach ${member.tags.region || '(no region)'}.`;
  return ['draining', 'impaired'].includes(standing) ? undefined
    : status.health?.findings.find(({ cause }) => cause.endsWith(end))?.cause;
}

// Cards that the user has dismissed: each member's ID, with the status that the member had at that time.
const dismissed = new Set(JSON.parse(sessionStorage.getItem('dismissed') ?? '[]'));
const dismissal = ({ process }) => `${process.member.id} ${process.standing}`;

// Returns the members in trouble, the worst first, with one list for each card. A card shows a single member, or
// all members of a region that cannot be reached, of a zone whose network has probably failed, or of a pool with
// health checks. The list of a pool has the property `pool`.
function troubles() {
  const all = [...entries.values()].filter(entry =>
    urgency.includes(entry.process.standing) && !dismissed.has(dismissal(entry)));
  const rank = ([{ process }]) => urgency.indexOf(process.standing);
  all.sort((first, second) => rank([first]) - rank([second]));
  const groups = groupBy(all, entry => cutOf(entry) ?? entry.lostZone ?? checkedPoolOf(entry) ?? entry);
  for (const pool of allPools()) if (groups.has(pool)) groups.get(pool).pool = pool;
  return [...groups.values()].sort((first, second) =>
    rank(first) - rank(second) || second[0].process.since - first[0].process.since);
}

const cardLimit = 8;
let showsAllCards = false;

function drawAttention() {
  if (changed.size) findLostZones();
  const cards = troubles(), number = cards.flat().length;
  arrange($('cards'), cards.slice(0, showsAllCards ? Infinity : cardLimit).map(drawCard));
  drawPools(cards);
  $('more-cards').hidden = cards.length <= cardLimit;
  setText($('more-cards'), showsAllCards ? 'Show fewer' : `Show ${cards.length - cardLimit} more`);
  setText($('attention-title'), number ? `Needs attention: ${number}` : 'Nothing needs attention');
  const last = number ? null : timelineItems.findLast(timelineItem => !timelineItem.isHidden && timelineItem.name);
  const news = last && visible(`${last.name} ${last.text.split(':')[0]}`);
  setText($('quiet'), last ? `Nothing since ${clock(last.time)}, when ${news}.` : '');
}

$('more-cards').onclick = () => {
  showsAllCards = !showsAllCards;
  refresh();
};

function drawCard(members) {
  if (members.pool) return drawPoolCard(members.pool, members);
  const [entry] = members, { process, lostZone } = entry;
  const card = entry.card ??= make('article');
  setClass(card, `card ${process.standing}`);
  const data = [members.map(dismissal), process.why, process.since, diagnose(process, lostZone), cutOf(entry), role,
    ownWordsOf(entry)];
  renew(card, data, () => makeCard(members));
  return card;
}

function makeCard(members) {
  const [entry] = members, { process, lostZone } = entry, isOne = members.length === 1, cut = cutOf(entry);
  const [cause, advice] = cut ? [visible(cut.slice(0, -1)), 'Check the network between the regions.']
    : diagnose(process, lostZone);
  const place = cut ? `region ${visible(process.member.tags.region ?? '')}` : `zone ${visible(lostZone ?? '')}`;
  const dismiss = dismissButton(entry.name, members);
  return [
    make('div', { className: 'top' }, make('h3', {}, make('span', { className: 'sign' }, signs[process.standing]),
      isOne ? nameButton(entry.name) : `${members.length} members of ${place}`), dismiss),
    make('p', { className: 'cause' }, process.standing, ...(process.since ? [' for ', age(process.since)] : []),
      `: ${cause}`),
    make('p', { className: 'why' }, ...(isOne ? [visible(ownWordsOf(entry) || (process.why ?? ''))]
      : members.flatMap(({ name }) => [nameButton(name), ' ']))),
    make('p', {}, advice),
    ...(isOne ? [make('div', { className: 'buttons' }, offerForCard(entry))] : []),
  ];
}

function dismissButton(title, members) {
  const button = make('button', { className: 'plain dismiss', ariaLabel: `Dismiss ${visible(title)}` }, '✕');
  button.onclick = () => dismissAll(members);
  return button;
}

function dismissAll(members) {
  for (const entry of members) dismissed.add(dismissal(entry));
  sessionStorage.setItem('dismissed', JSON.stringify([...dismissed].slice(-500)));
  refresh();
}

// Makes a button with a member's name, which opens the member's details.
function nameButton(name) {
  const button = make('button', { className: 'plain name' }, visible(name));
  button.onclick = () => openDetails(name, button);
  return button;
}
