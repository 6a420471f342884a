// Shows the cluster's health in the band on top, the tab's title and its icon, and says when the data is old.

const levels = {
  well: { sign: '✓', colour: '#12714b' }, degraded: { sign: '!', colour: '#8f5a00' },
  failing: { sign: '✕', colour: '#b42332' }, stale: { sign: '…', colour: '#5b6875' },
  waiting: { sign: '…', colour: '#5b6875' },
};
let level = 'waiting';

// Shows a health level in the band, the tab's title and its icon. Runs in hidden tabs too, for the title.
function showLevel(next, title) {
  const { sign, colour } = levels[next];
  document.title = visible(`${sign} ${title}`);
  if (next === level) return;
  level = next;
  setClass($('band'), next);
  setText($('sign'), sign);
  document.body.classList.toggle('stale', next === 'stale');
  const path = { '✓': 'M9 17l5 5 9-11', '!': 'M16 8v10M16 23v1', '✕': 'M10 10l12 12M22 10L10 22' }[sign];
  const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><circle cx="16" cy="16" r="16"
    fill="${colour}"/><path d="${path ?? 'M8 16h1M15.5 16h1M23 16h1'}" fill="none" stroke="#fff"
    stroke-width="4" stroke-linecap="round"/></svg>`;
  $('icon').href = `data:image/svg+xml,${encodeURIComponent(icon)}`;
}

const clusterName = () => status.cluster ?? 'Shoal';

function showVerdict() {
  const health = status.health ?? ownVerdict();
  const findings = health.findings.length ? health.findings : [{ level: health.level, cause: health.summary }];
  if (health.level === 'failing' && level !== 'failing') announce(findings[0].cause);
  const trouble = health.findings.length ? `${findings[0].cause.replace(/\.$/, '')} · ` : '';
  showLevel(health.level, trouble + clusterName());
  $('notice').hidden = true;
  setText($('cluster'), visible(clusterName()));
  setText($('agent'), `as ${visible(agentName())} sees it, live`);
  renew($('findings'), findings, () => findings.map(makeFinding));
}

function makeFinding({ level, cause, effect, remedy }) {
  const rest = [effect, remedy].filter(Boolean).join(' ');
  return make('li', { className: level }, make('b', {}, visible(cause)), rest ? ` ${visible(rest)}` : '');
}

// Judges the cluster's health in the page itself, since agents of older releases do not report it.
function ownVerdict() {
  const { why } = events.findLast(event => event.kind === 'join failed') ?? {};
  const names = troubles().flat().map(entry => entry.name).slice(0, 5).join(', ');
  const causes = [
    why && !entries.size && `This agent could not join its cluster: ${why}.`,
    status.isolated && 'This agent cannot reach any other member.',
    !status.coordinator && 'There is no coordinator.',
    names && `In trouble: ${names}.`,
  ].filter(Boolean);
  const level = causes.length ? 'degraded' : 'well';
  return { level, findings: causes.map(cause => ({ level, cause })), summary: 'All members are alive.' };
}

// MARK: Outdated data

// When the agent has sent nothing for this time, in milliseconds, the page marks its data as old. The agent sends
// its status every second.
const longestSilence = 3000;

function showSilence(silence) {
  const reason = trouble ? ` ${trouble}` : '';
  $('notice').hidden = false;
  if (!hasAnswered) {
    setText($('notice'), reason.trim() || `Waiting for the first answer of the agent at ${location.host}.`);
    return;
  }
  showLevel('stale', `no answer · ${clusterName()}`);
  const seconds = Math.floor(silence / 1000), length = seconds < 100 ? `${seconds} s` : span(silence);
  setText($('notice'), `Last heard ${length} ago.${reason} This data is stale; the page keeps retrying.`);
  setText($('agent'), `as ${visible(agentName())} saw it`);
}

// MARK: Rolling restarts

// Restarts with a shorter pause between them count as one rolling restart.
const longestPause = 3 * minute;

function drawRestarts() {
  const names = new Set();
  let first = now(), last = null;
  for (let index = timelineItems.length - 1; index >= 0 && timelineItems[index].time > first - longestPause; index--) {
    const timelineItem = timelineItems[index];
    if (timelineItem.sign !== '↻') continue;
    names.add(timelineItem.name);
    last ??= timelineItem;
    first = timelineItem.time;
  }
  const line = $('restarts');
  line.hidden = names.size < 2;
  if (line.hidden) return;
  const total = expected().length;
  const { all: risk, members: ownRisks = {} } = status.risks ?? {}, isOver = names.size >= total;
  const unsafe = Object.keys(ownRisks).filter(name => !names.has(name)).sort().map(visible);
  const next = !status.risks || isOver ? '' : risk ? ` Do not restart the next one yet: ${risk}.`
    : unsafe.length ? ` Do not restart ${unsafe.slice(0, 5).join(', ')}${unsafe.length > 5 ? ' and others' : ''} yet.`
    : ' The next one can restart.';
  line.querySelector('i').style.width = `${100 * names.size / total}%`;
  setText(line.lastElementChild,
    `${names.size} of ${total} members restarted since ${clock(first)}, ${visible(last.name)} last.${next}`);
}
