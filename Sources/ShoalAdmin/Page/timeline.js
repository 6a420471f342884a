// Turns events into lines, as people tell them: one for a restart instead of "left, joined, updated, updated".

// The events of the last day, oldest first, and the lines of the timeline made from them: { time, lane,
// sign, name, text, why }.
let events = [], timelineItems = [];
// Since when the agent has recorded events.
let knownSince = 0;
// The latest state of each member while events are turned into lines, by name: { member, standing, since, goneAt,
// timelineItem }.
const heardOf = new Map();

// Adds events that the page has missed, and turns all events into lines of the timeline again.
function remember(more) {
  const all = new Map([...events, ...more].map(event =>
    [`${event.time} ${event.kind} ${event.member?.id ?? event.coordinator?.epoch}`, event]));
  events = [...all.values()].sort((first, second) => first.time - second.time);
  timelineItems = [];
  heardOf.clear();
  for (const process of processes.values()) Object.assign(process, { since: 0, joined: 0, why: '' });
  events.forEach(tell);
  for (const entry of entries.values()) changed.add(entry);
  isRearranged = true;
  refresh();
}

function tell(event) {
  timelineRevision++;
  const told = event.member ? tellMember(event) : tellers[event.kind]?.(event);
  if (!told) return null;
  const [lane, sign, text, name = event.member?.name ?? agentName()] = told;
  const timelineItem = { time: event.time, lane, sign, text, name, why: event.why };
  if (event.member) heardOf.get(name).timelineItem = timelineItem;
  timelineItems.push(timelineItem);
  if (timelineItems.length > 6000) timelineItems.splice(0, 1000);
  return timelineItem;
}

function tellMember(event) {
  const { member, kind, time, why } = event;
  const before = heardOf.get(member.name) ?? predecessor(member);
  const isNew = kind === 'joined' || kind === 'admitted';
  const isSame = before?.member.id === member.id;
  // A newer process has the name already, so the end of the older process is part of a restart.
  if (before && !isSame && before.member.seniority > member.seniority) return null;
  const after = { ...(isSame ? before : {}), member, standing: standingOf(member) };
  // Whether the member's state begins with this event. An update of a living member that was unknown before does
  // not begin a state.
  const isChange = isSame ? after.standing !== before.standing : kind !== 'updated' || after.standing !== 'alive';
  if (isNew || isChange) after.since = time;
  if (!isLiving(member)) after.goneAt ??= before?.standing === 'suspect' ? before.since : time;
  heardOf.set(member.name, after);
  const process = processes.get(member.id);
  if (process) {
    process.since = after.since ?? 0;
    if (isNew) process.joined = time;
    process.why = after.standing === 'alive' ? '' : why || process.why;
  }
  return tellers[kind]?.(event, before);
}

// Returns the former process with the member's name, if it ended before the first recorded event.
function predecessor(member) {
  const older = [...(entries.get(member.name)?.all ?? [])].find(process =>
    process.member.seniority < member.seniority && process.member.leaveReason !== 'nameConflict');
  return older && { member: older.member };
}

// Hides a line of the timeline that a later line includes, as "restarted" includes "left".
function hide(timelineItem, lane) {
  if (timelineItem?.lane === lane) timelineItem.isHidden = true;
}

const goodbyes = { evicted: 'was evicted', nameConflict: 'left: an older process has its name' };
const reigns = {
  left: 'the previous one left', died: 'the previous one died', isolated: 'the previous one was isolated',
  leaseLost: 'the previous one lost its majority', drained: 'the previous one is draining',
  abdicated: 'the previous one stepped down', forced: 'an operator asked for an election or a restore',
};

// Functions that describe each kind of event for the timeline: [lane, sign, text, name]. Without a name, the line
// is about the event's member.
const tellers = {
  joined: tellJoined,
  admitted: tellJoined,
  recovered: tellRecovery,
  answers: tellRecovery,
  suspected(event, before) {
    if (before?.standing === 'silent') hide(before.timelineItem, 'warnings');
    return ['warnings', signs.suspect, 'was suspected'];
  },
  silent: () => ['warnings', signs.silent, 'stopped answering'],
  died({ why }, before) {
    if (before?.standing !== 'alive') hide(before?.timelineItem, 'warnings');
    return ['deaths', signs.dead, `died: ${causeOf({ why, standing: 'dead' })}`];
  },
  left: ({ member }) =>
    member.leaveReason !== 'superseded' && ['other', signs.left, goodbyes[member.leaveReason] ?? 'left'],
  forgotten: () => ['other', '·', 'was reaped'],
  updated: tellUpdate,
  coordinator({ coordinator, time }) {
    const last = timelineItems.findLast(timelineItem => timelineItem.lane === 'coordinator');
    if (last && !last.name && time - last.time < 5000) last.isHidden = true;
    if (!coordinator) return ['coordinator', '☆', 'No coordinator', ''];
    const reason = reigns[coordinator.reason];
    return ['coordinator', '★', `became coordinator${reason ? `: ${reason}` : ''}`, coordinator.name];
  },
  isolated: () => ['warnings', '!', 'became isolated'],
  'isolation ended': () => ['warnings', '✓', 'is no longer isolated'],
  'rebalancing ended': () => ['other', '⇄', 'Partitions moved', ''],
  'join failed': ({ why }) => timelineItems.at(-1)?.why !== why && ['warnings', '!', 'could not join'],
};

// Members that were away for longer "came back"; the others "restarted".
const longestRestart = 10 * minute;

function tellJoined({ member, time }, before) {
  if (!before) return ['other', '+', 'joined'];
  const isSame = before.member.id === member.id;
  if (isSame && isLiving(before.member)) return null;
  const gone = before.goneAt ?? (before.standing === 'suspect' ? before.since : time);
  const length = time - gone;
  if (isSame || length > longestRestart) return ['restarts', '↻', `came back after ${span(length)}`];
  if (before.member.leaveReason === 'left') hide(before.timelineItem, 'other');
  return ['restarts', '↻', length ? `restarted in ${span(length)}` : 'restarted'];
}

function tellRecovery({ time }, before) {
  if (!before?.since) return ['warnings', '✓', 'answered again'];
  const length = span(time - before.since);
  if (before.standing === 'dead') return ['restarts', '✓', `came back after ${length}`];
  hide(before.timelineItem, 'warnings');
  const trouble = before.standing === 'suspect' ? 'suspected' : 'silent';
  return ['warnings', '✓', `was ${trouble}, and answered after ${length}`];
}

// Describes for the timeline a change of tags, of a drain or of an impairment. Other updates are not shown there.
function tellUpdate({ member }, before) {
  const old = before?.member.id === member.id ? before.member : null;
  if (isDrained(old) !== isDrained(member)) {
    return isDrained(member) ? ['other', signs.draining, 'began to drain'] : ['other', '✓', 'ended its drain'];
  }
  const impairment = impairmentOf(member);
  if (impairmentOf(old ?? {}) !== impairment) {
    return impairment ? ['warnings', signs.impaired, `is impaired: ${impairment[0]}`] : ['other', '✓', 'is healthy'];
  }
  const tags = old ? [...new Set([...Object.keys(old.tags), ...Object.keys(member.tags)])] : [];
  const changes = tags.filter(tag => old.tags[tag] !== member.tags[tag])
    .map(tag => `${tag} = ${member.tags[tag] ?? 'nothing'}`);
  return changes.length && ['other', '·', `changed: ${changes.join(', ')}`];
}

const agentName = () =>
  status.node ?? [...processes.values()].find(({ member }) => member.self)?.member.name ?? 'This agent';
