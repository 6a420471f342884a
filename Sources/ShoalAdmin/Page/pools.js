// One card for each value of the tag `role`. A pool with health checks stands under "Needs attention" while it has
// members in trouble, in place of their own cards. All other pools stand in a row below.

const poolCards = new Map();
const allPools = () => status.health?.pools ?? [];
// Returns a member's pool if that has health checks; otherwise undefined.
const checkedPoolOf = entry => allPools().find(pool => pool.checked && pool.role === entry.process.member.tags.role);

// Most lines of a pool's card. Members with the same trouble share a line.
const lineLimit = 4;
// Most members of a pool that are asked for their check's error or their drain's reason.
const askLimit = 8;

// Returns a member's own words on its trouble: the error of its check, or the reason of its drain. Only the member
// knows them, so the agent asks it, again every five seconds while they are shown.
function ownWordsOf({ name, process }) {
  if (!['impaired', 'draining'].includes(process.standing)) return '';
  if (!document.hidden && !(Date.now() - process.askedAt < 5000)) {
    process.askedAt = Date.now();
    load(`v1/members/${encodeURIComponent(name)}`).then(answer => {
      process.record = answer?.records?.[0] ?? process.record;
      refresh();
    });
  }
  const { check, drain } = process.record ?? {};
  const failsCheck = process.member.impairments?.some(name => name === 'service' || name === 'starting');
  return (process.standing === 'draining' ? drain?.reason : failsCheck && check?.lastFailure) || '';
}

// Draws the pools that have no card among `shown`, the lists of members under "Needs attention".
function drawPools(shown) {
  const troubled = new Set(shown.filter(members => members.pool).map(members => members.pool.role));
  const others = allPools().filter(pool => !troubled.has(pool.role));
  for (const role of poolCards.keys()) if (!allPools().some(pool => pool.role === role)) poolCards.delete(role);
  $('pools').hidden = !others.length;
  arrange($('pools'), others.map(pool => drawPoolCard(pool, [])));
}

// Draws a pool's card, with those of its members that are in trouble.
function drawPoolCard(pool, members) {
  if (!poolCards.has(pool.role)) poolCards.set(pool.role, make('article'));
  const card = poolCards.get(pool.role);
  const isWhole = pool.available === pool.size && !members.length;
  const tone = pool.down ? 'dead' : isWhole ? 'alive' : members[0]?.process.standing === 'draining' ? 'draining'
    : 'impaired';
  setClass(card, `card pool ${tone}`);
  const facts = members.map((entry, place) => ({
    entry, cause: `${entry.process.standing}: ${causeOf(entry.process)}`, note: place < askLimit ? ownWordsOf(entry) : '',
  }));
  const data = [pool, members.map(dismissal), facts.map(({ cause, note }) => [cause, note])];
  renew(card, data, () => makePoolCard(pool, facts, tone));
  return card;
}

function makePoolCard({ role, available, size, held, lastGood }, facts, tone) {
  const members = facts.map(({ entry }) => entry), lines = [...groupBy(facts, ({ cause }) => cause)];
  const title = make('h3', {}, `${visible(role)}: ${available} of ${size} available`);
  const remarks = [
    lines.length > lineLimit && `And ${count(lines.length - lineLimit, 'other cause')}.`,
    held && 'Too few are available, so the pool keeps the members that served last.',
    lastGood && `Do not restart ${visible(lastGood)}: it is the last healthy member.`,
  ].filter(Boolean);
  return [
    make('div', { className: 'top' }, title, ...(members.length ? [dismissButton(role, members)] : [])),
    bar([available / size, 'alive'], [1 - available / size, tone]),
    ...lines.slice(0, lineLimit).map(makePoolLine),
    ...remarks.map(remark => make('p', {}, remark)),
    ...(members.length ? [make('div', { className: 'buttons' }, offerForCard(members[0]))] : []),
  ];
}

function makePoolLine([cause, facts]) {
  const names = facts.slice(0, askLimit).flatMap(({ entry }) => [nameButton(entry.name), ' ']);
  const more = facts.length > askLimit ? `and ${facts.length - askLimit} more` : '';
  const notes = [...new Set(facts.map(({ note }) => note).filter(Boolean))].slice(0, 2);
  return make('div', { className: facts[0].entry.process.standing }, make('p', { className: 'cause' }, cause),
    make('p', {}, ...names, more), ...notes.map(note => make('p', { className: 'why' }, visible(note))));
}
