// The data about members: one process for each member ID, and one entry for each name, which a restarted member
// keeps.

// Processes by member ID: { member, standing, since, joined, why, details }. Details come with `v1/details`.
const processes = new Map();
// Entries by member name: { name, all, process } and their page elements. `process` is the newest of `all`.
const entries = new Map();
// Entries of the members that must be drawn again. `isRearranged` says whether their list must be put in order
// again.
const changed = new Set();
let isRearranged = true;

// The latest `status` event of the agent.
let status = {};

const isLiving = member => member.status === 'alive' || member.status === 'suspect';
// An impaired member may have the flag `draining` too, although no operator has drained it.
const isDrained = member => member?.drained ?? member?.flags?.includes('draining') ?? false;
const isReplaced = member => ['superseded', 'nameConflict'].includes(member.leaveReason);

// Returns a member's state for the page: alive, impaired, draining, silent, suspect, dead or left.
function standingOf(member) {
  if (member.status !== 'alive') return member.status;
  if (member.responsive === false) return 'silent';
  if (isDrained(member)) return 'draining';
  return member.impairments?.length ? 'impaired' : 'alive';
}

const signs = { alive: '•', impaired: '⚠', draining: '‖', silent: '…', suspect: '?', dead: '✕', left: '–' };
const isChief = entry => status.coordinator?.id === entry.process.member.id;

function touch(entry) {
  changed.add(entry);
  refresh();
}

function put(member) {
  let entry = entries.get(member.name);
  if (!entry) entries.set(member.name, entry = { name: member.name, all: new Set() });
  let process = processes.get(member.id);
  if (!process) processes.set(member.id, process = { details: {} });
  if (!entry.all.has(process) || process.standing !== standingOf(member)) isRearranged = true;
  process.member = member;
  process.standing = standingOf(member);
  entry.all.add(process);
  findNewest(entry);
}

function forget(member) {
  const entry = entries.get(member.name), process = processes.get(member.id);
  if (!process) return;
  processes.delete(member.id);
  entry.all.delete(process);
  isRearranged = true;
  if (entry.all.size) findNewest(entry);
  else entries.delete(entry.name);
}

// Picks the process that stands for a name: a living one, or else the latest to join.
function findNewest(entry) {
  const rank = ({ member }) => isLiving(member) ? 2 : isReplaced(member) ? 0 : 1;
  entry.process = [...entry.all].reduce((best, other) =>
    (rank(other) - rank(best) || other.member.seniority - best.member.seniority) > 0 ? other : best);
  touch(entry);
}

const restartCount = entry => [...entry.all].filter(process =>
  process !== entry.process && process.member.leaveReason !== 'nameConflict').length;
const startOf = process => process.joined || process.details.started || 0;
// Returns since when a process has its present state. For a process that was always alive, this is the time of its
// start.
const sinceOf = process => process.since || (process.standing === 'alive' ? startOf(process) : 0);

// MARK: Events from the agent

function take(event) {
  if (event.kind === 'status') takeStatus(event);
  else if (event.kind === 'members') takeMembers(event);
  else takeChange(event);
}

// The pages of the member list that have come so far.
let arriving = [];

function takeMembers({ members: page, more, history }) {
  arriving.push(page);
  if (more) return;
  const members = arriving.splice(0).flat();
  const known = new Set(members.map(member => member.id));
  for (const [id, { member }] of [...processes]) if (!known.has(id)) forget(member);
  members.forEach(put);
  remember(history ?? []);
  loadRest();
}

function takeStatus(event) {
  // Corrects the clock only by more than a second. Smaller differences come from network delay, and would make the
  // shown ages jump.
  if (Math.abs(event.time - now()) > 1000) clockAhead = event.time - Date.now();
  const marks = ({ coordinator, risks }) => JSON.stringify([coordinator?.id, risks?.members]);
  if (marks(status) !== marks(event)) for (const entry of entries.values()) changed.add(entry);
  status = event;
  showVerdict();
  drawTraffic();
  growAges();
  refresh();
}

function takeChange(event) {
  if (event.kind === 'forgotten') forget(event.member);
  else if (event.member) put(event.member);
  if (event.member) checkAgreementSoon();
  events.push(event);
  // Keeps about a day of events; the oldest are dropped first.
  if (events.length > 6000) events.splice(0, 1000);
  const timelineItem = tell(event);
  if (!entries.has(event.member?.name)) heardOf.delete(event.member?.name);
  const isTrouble = timelineItem?.lane === 'deaths' || [signs.suspect, signs.silent, '!'].includes(timelineItem?.sign);
  if (isTrouble) announce(`${visible(timelineItem.name)} ${timelineItem.text}.`);
  refresh();
}

// MARK: Data that the page requests

// Asks the agent for JSON. Returns null on a failure, as when an older agent answers 404.
async function load(path) {
  try {
    const answer = await request(path, { signal: AbortSignal.timeout(10_000) });
    return answer.ok ? await answer.json() : null;
  } catch {
    return null;
  }
}

function loadRest() {
  loadHistory();
  loadDetails();
  loadRole();
}

async function loadHistory() {
  const history = await load(`v1/history?after=${now() - day}`);
  if (!history) return;
  knownSince = history.since;
  remember(history.events);
}

async function loadDetails() {
  const answer = document.hidden || !isOpen ? null : await load('v1/details');
  if (!answer) return;
  const known = new Map(answer.members.map(one => [one.id, one]));
  for (const process of processes.values()) {
    if (!known.has(process.member.id) && !Object.keys(process.details).length) continue;
    const details = Object.entries(known.get(process.member.id) ?? {}).filter(([, value]) => value !== null);
    process.details = Object.fromEntries(details);
    touch(entries.get(process.member.name));
  }
  takeAgreement(answer.members);
}

// How many members were living and asked for the hash of their view, how many have the most common one, how many
// gave no answer, and how many run a release that does not tell.
let agreement = null;

function takeAgreement(answers) {
  const views = [...groupBy(answers.filter(one => one.fingerprint), one => one.fingerprint).values()];
  const living = livingOf(expected()), asked = Math.max(answers.length, Math.min(living, 100));
  agreement = views.length ? {
    living, asked, silent: asked - answers.length,
    agreeing: Math.max(...views.map(view => view.length)), older: answers.filter(one => !one.fingerprint).length,
  } : null;
  if (agreement && agreement.agreeing + agreement.older < agreement.asked) checkAgreementSoon();
}

// Asks the members again after a change, or while they disagree, but at most every three seconds.
let isCheckPlanned = false;
function checkAgreementSoon() {
  if (isCheckPlanned) return;
  isCheckPlanned = true;
  setTimeout(() => { isCheckPlanned = false; loadDetails(); }, 3000);
}

setInterval(loadDetails, 30_000);
document.addEventListener('visibilitychange', loadDetails);

// MARK: Drawing

// Plans one redraw of the page, at most five times a second, however many events come. Drawing a large cluster
// takes long, and gets a fifth of the time at most.
let isPlanned = false, drawnAt = 0, drawingTime = 0;
function refresh() {
  if (isPlanned) return;
  isPlanned = true;
  setTimeout(() => requestAnimationFrame(draw), Math.max(0, drawnAt + Math.max(200, 5 * drawingTime) - Date.now()));
}

function draw() {
  isPlanned = false;
  drawnAt = Date.now();
  $('picture').hidden = !livingOf(expected());
  drawRestarts();
  drawAttention();
  drawFacts();
  drawMembers();
  drawDetails();
  drawDay();
  changed.clear();
  drawingTime = Date.now() - drawnAt;
}
