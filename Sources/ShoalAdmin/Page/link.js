// The connection to the agent. The page connects again when the connection ends, or when nothing comes through it.

// `heardAt` is when the agent's last status came. `attempt` is the present attempt to connect, with its start.
let heardAt = Date.now(), attempt = null;
let isOpen = false, hasAnswered = false, needsToken = false;
// Why the last connection ended, in a sentence.
let trouble = '';

// Sends a request to a path below the page's own address. A proxy may serve the page below any path, with or
// without a slash at the end.
function request(path, options = {}, token = sessionStorage.getItem('token')) {
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  return fetch(location.pathname.replace(/\/?$/, '/') + path, { cache: 'no-store', headers, ...options });
}

async function sentenceOf(answer) {
  const told = await answer.json().catch(() => ({}));
  return told.error ?? `The agent answers with status ${answer.status}.`;
}

async function follow() {
  for (;;) {
    const pause = await connect();
    isOpen = false;
    await new Promise(done => {
      wake = done;
      setTimeout(done, pause);
    });
  }
}

// Ends the pause before the next connection, as when the token has changed.
let wake = () => {};
function reconnect() {
  attempt?.controller.abort();
  wake();
}

// Reads events until the connection ends. Returns how long to wait before the next connection, in milliseconds.
async function connect() {
  const controller = new AbortController();
  attempt = { controller, began: Date.now() };
  try {
    const answer = await request('v1/events?pageSize=2000', { signal: controller.signal });
    needsToken = answer.status === 401;
    if (!answer.ok) return await refused(answer);
    isOpen = true;
    arriving = [];
    await read(answer.body);
    trouble = 'The agent has ended the connection.';
  } catch (error) {
    // The page itself has ended the connection, so the next one may start at once.
    if (controller.signal.aborted) return 0;
    console.warn(error);
    trouble = 'The agent cannot be reached.';
  }
  return 1000;
}

async function refused(answer) {
  attempt = null;
  trouble = await sentenceOf(answer);
  if (!needsToken) return 5000;
  askForToken(true);
  return day;
}

async function read(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const texts = (rest + part.value).split('\n\n');
    rest = texts.pop();
    for (const text of texts) receive(JSON.parse(text.slice('data: '.length)));
  }
}

function receive(event) {
  take(event);
  // The list of a large cluster takes a while, and the first status follows it.
  if (event.kind === 'members' && attempt) attempt.began = Date.now();
  if (event.kind !== 'status') return;
  heardAt = Date.now();
  hasAnswered = true;
  trouble = '';
}

// Warns of a silent agent, and ends a connection through which nothing comes: the agent is paused, or packets are
// lost.
function watch() {
  const silence = Date.now() - heardAt;
  if (silence < longestSilence) return;
  showSilence(silence);
  if (attempt && Date.now() - attempt.began >= 5000) {
    trouble = 'The agent does not answer.';
    attempt.controller.abort();
  }
}

setInterval(watch, 500);
document.addEventListener('visibilitychange', watch);
showChoices();
follow();
