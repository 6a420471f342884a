// Buttons by which operators act on the cluster. A dialog first explains the effect of an action, and the agent
// demands a token for it.

const actions = {
  drain: {
    needs: 'operate', title: 'Drain',
    effect: name => `${name} steps down as coordinator, hands over its partitions, and takes no new work. `
      + 'It keeps running. When it has no partitions left, you can stop it.',
  },
  undrain: {
    needs: 'operate', title: 'End drain',
    effect: name => `${name} takes work and partitions again, and can become coordinator.`,
  },
  elect: {
    needs: 'operate', title: 'Force election',
    effect: () => 'A leader election starts a new term with a higher epoch. Another member may become coordinator, and '
      + 'work for the coordinator waits for a second or two.',
  },
  evict: {
    needs: 'admin', title: 'Evict', isFinal: true,
    effect: name => `${name} leaves the cluster for good. If its process still runs, it stops, and the packaged `
      + 'service does not start it again. A new process can join under the same name.',
  },
};

// What the token allows: read, operate or admin.
let role = 'read';
const ranks = ['read', 'operate', 'admin'];
const isAllowed = verb => ranks.indexOf(role) >= ranks.indexOf(actions[verb].needs);
const commandFor = (verb, name) => name ? command(verb, name) : `shoal ${verb}`;

// Makes a button for an action, or a command to copy if the token does not allow the action.
function offerFor(verb, name) {
  if (!isAllowed(verb)) return commandButton(commandFor(verb, name));
  const button = make('button', { type: 'button', ariaHasPopup: 'dialog' }, `${actions[verb].title} …`);
  button.onclick = () => ask(verb, name);
  return button;
}

// Makes what a member's card in the list "Needs attention" offers: a button for an action, or a command to copy.
function offerForCard({ name, process }) {
  const verb = { dead: 'evict', draining: 'undrain' }[process.standing];
  return verb === 'undrain' || verb && isAllowed(verb) ? offerFor(verb, name) : commandButton(command('why', name));
}

function allOffersFor(entry) {
  const { name, process } = entry, { standing } = process;
  const verbs = { left: [], dead: ['evict'], draining: ['undrain', 'evict'] }[standing] ?? ['drain', 'evict'];
  const offers = verbs.map(verb => offerFor(verb, name));
  if (isChief(entry) && !lacksQuorum()) offers.push(offerFor('elect', ''));
  offers.push(commandButton(command('why', name)));
  if (isLiving(process.member)) offers.push(commandButton(command('safe --wait', name)));
  return offers;
}

// MARK: The dialog that confirms an action

let asked = null;

function ask(verb, name) {
  const { title, effect, isFinal } = actions[verb];
  asked = { verb, name };
  const risk = verb === 'drain' || verb === 'evict' ? status.risks?.members?.[name] : '';
  setText($('action-title'), name ? `${title} ${visible(name)}?` : `${title}?`);
  setText($('action-effect'), effect(visible(name)));
  $('action-risk').hidden = !risk;
  setText($('action-risk'), risk ? `This is not safe now: ${visible(risk)}` : '');
  $('action-command').replaceChildren(commandButton(commandFor(verb, name)));
  $('typed').hidden = !isFinal;
  setText($('typed').querySelector('b'), visible(name));
  $('typed').querySelector('input').value = '';
  setText($('confirm'), title);
  $('confirm').classList.toggle('final', Boolean(isFinal));
  setText($('action').querySelector('.error'), '');
  checkTyped();
  $('action').showModal();
}

function checkTyped() {
  const typed = $('typed').querySelector('input').value;
  $('confirm').disabled = !$('typed').hidden && typed !== asked.name && typed !== visible(asked.name);
}

async function act(event) {
  event.preventDefault();
  const { verb, name } = asked, error = $('action').querySelector('.error');
  const path = name ? `v1/members/${encodeURIComponent(name)}/${verb}` : `v1/${verb}`;
  $('confirm').disabled = true;
  setText(error, '');
  try {
    const answer = await request(path, { method: 'POST', signal: AbortSignal.timeout(30_000) });
    if (!answer.ok) throw new Error(await sentenceOf(answer));
    $('action').close();
    announce(`Done: ${actions[verb].title} ${visible(name)}.`);
  } catch (failure) {
    setText(error, failure.name === 'Error' ? failure.message
      : 'The agent did not answer. Check whether the action took effect.');
  }
  checkTyped();
}

$('typed').oninput = checkTyped;
$('action').onsubmit = act;
for (const button of document.querySelectorAll('button[value=cancel]')) {
  button.onclick = () => button.closest('dialog').close();
}

// MARK: The user's token and role

const roleWords = { read: 'read only', operate: 'may operate', admin: 'admin' };

async function loadRole() {
  role = (await load('v1/access'))?.role ?? 'read';
  setText($('access'), `Access: ${roleWords[role] ?? role}`);
  refresh();
}

function askForToken(isWanted) {
  setText($('entry-text'), isWanted ? 'This agent shows its cluster only with a token.'
    : 'A token lets you act from this page. Without one you can read.');
  $('entry-text').append(' Tokens are in the file that the agent\'s setting admin-token-file names. '
    + 'This browser tab keeps your token until you close it.');
  setText($('entry').querySelector('.error'), sessionStorage.getItem('token') && isWanted
    ? 'The agent rejected your token.' : '');
  $('forget').hidden = !sessionStorage.getItem('token');
  if (!$('entry').open) $('entry').showModal();
}

async function giveToken(event) {
  event.preventDefault();
  const token = $('token').value.trim(), error = $('entry').querySelector('.error');
  setText(error, '');
  try {
    let answer = await request('v1/access', {}, token);
    // Agents of older releases have no `v1/access`. There, `v1/self` tells whether the token is right.
    if (answer.status === 404) answer = await request('v1/self', {}, token);
    if (answer.status === 401) return setText(error, 'The agent rejected this token.');
    if (!answer.ok) return setText(error, await sentenceOf(answer));
  } catch {
    return setText(error, 'The agent does not answer. Try again.');
  }
  sessionStorage.setItem('token', token);
  endEntry();
}

function endEntry() {
  $('token').value = '';
  $('entry').close();
  loadRole();
  reconnect();
}

$('access').onclick = () => askForToken(needsToken);
$('entry').onsubmit = giveToken;
$('forget').onclick = () => {
  sessionStorage.removeItem('token');
  endEntry();
};
