// The panel with all details of one member. It lies above the page, so that nothing moves.

const propertiesOf = {
  Since: process => sinceOf(process) && stamp(sinceOf(process)),
  Started: process => startOf(process) && stamp(startOf(process)),
  Restarts: ({ member }) => restartCount(entries.get(member.name)),
  Address: ({ member }) => member.address,
  Release: process =>
    (process.member.release ?? '') + (isReleaseOdd(process) ? `; most run ${commonRelease}` : ''),
  Clock: process => clockText(process) + (isClockOff(process) ? ' from this agent\'s: correct it' : ''),
  Load: loadText,
  'Process memory': ({ details: { load } }) => load?.memoryBytes && size(load.memoryBytes),
  'Store memory': memoryText,
  Partitions: ({ details }) => details.partitions,
  Actors: ({ details }) => details.actors?.map(({ type, running }) => `${type}: ${running}`).join('\n'),
  Tags: ({ member }) => Object.entries(member.tags).map(tag => tag.join(' = ')).join('\n'),
  Role: ({ member }) => member.role,
  Flags: ({ member }) => member.flags?.join(', '),
  ID: ({ member }) => member.id,
};

for (const title of Object.keys(propertiesOf)) $('properties').append(make('dt', {}, title), make('dd'));

// The element that gets the focus back when the panel closes.
let opener = null;

// Shows a member's details, and moves the focus there from the button `from`. Without `from`, the focus stays in
// the list, so that the arrow keys go on working.
function openDetails(name, from) {
  if (choices.member !== name) choose({ member: name });
  if (!from) return;
  opener = from;
  drawDetails();
  $('details').focus({ preventScroll: true });
}

function closeDetails() {
  if (!choices.member) return;
  const wasInside = $('details').contains(document.activeElement);
  const back = opener?.isConnected ? opener : entries.get(choices.member)?.button;
  choose({ member: '' });
  opener = null;
  if (wasInside) back?.focus();
}

$('close').onclick = closeDetails;
document.addEventListener('keydown', event => {
  if (event.key === 'Escape' && !event.target.closest('dialog, #find, #plot')) closeDetails();
});

// Draws a member's details. Changes only texts that differ, so that selected text stays selected.
function drawDetails() {
  const { member: name } = choices, entry = entries.get(name);
  $('details').hidden = !name;
  if (!name) return;
  setText($('details-title'), visible(name));
  for (const part of ['why', 'risk', 'offers', 'properties', 'life']) $(part).hidden = !entry;
  if (!entry) return setText($('state'), 'No member has this name now.');
  const { process } = entry, { standing } = process;
  const cause = urgency.includes(standing) ? `: ${causeOf(process, entry.lostZone)}` : '';
  setClass($('state'), `cause ${standing}`);
  setText($('state'), `${signs[standing]} ${standing}${cause}${isChief(entry) ? ', ★ coordinator' : ''}`);
  setText($('why'), visible(process.why ?? ''));
  const risk = status.risks?.members?.[name] ?? status.risks?.all;
  $('risk').hidden = !risk || !isLiving(process.member);
  setText($('risk'), risk ? `Do not restart it now: ${visible(risk)}` : '');
  renew($('offers'), [name, standing, role, isChief(entry), lacksQuorum()], () => allOffersFor(entry));
  drawProperties(process);
  const life = timelineItems.filter(timelineItem => timelineItem.name === name && !timelineItem.isHidden).slice(-30).reverse();
  arrange($('life'), life.map(timelineItem => timelineItem.lifeItem ??= makeLine(timelineItem, false)));
}

function drawProperties(process) {
  const cells = $('properties').children;
  Object.values(propertiesOf).forEach((valueOf, index) => {
    const value = valueOf(process);
    const text = value ? String(value).split('\n').map(visible).join('\n') : '';
    setText(cells[2 * index + 1], text);
    cells[2 * index].hidden = cells[2 * index + 1].hidden = !text;
  });
}
