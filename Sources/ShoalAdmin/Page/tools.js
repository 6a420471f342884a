// Helpers that build and update page elements. They change only what differs, to spare the browser work.

const $ = id => document.getElementById(id);

// Makes an element. Children that are strings become text, never HTML.
function make(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (name in element) element[name] = value;
    else element.setAttribute(name, value);
  }
  element.append(...children);
  return element;
}

function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function setClass(element, names) {
  if (element.className !== names) element.className = names;
}

// Makes the children of an element anew, but only when the data that they show has changed.
function renew(element, data, makeChildren) {
  const key = JSON.stringify(data);
  if (element.shownData === key) return;
  element.shownData = key;
  element.replaceChildren(...makeChildren());
}

// Makes `wanted` the children of an element, in this order. Elements that stay keep their focus and selection.
function arrange(parent, wanted) {
  const kept = new Set(wanted);
  for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of wanted) {
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
  }
}

function groupBy(items, keyOf) {
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (groups.has(key)) groups.get(key).push(item);
    else groups.set(key, [item]);
  }
  return groups;
}

// Makes a bar of coloured parts, each [share of the width, class].
function bar(...parts) {
  return make('span', { className: 'bar' }, ...parts.filter(([share]) => share > 0).map(([share, kind]) => {
    const part = make('i', { className: kind });
    part.style.width = `${100 * share}%`;
    return part;
  }));
}

// Copies a text, by way of a text field where the browser denies the clipboard, as on pages over plain HTTP.
async function copy(text) {
  try {
    return await navigator.clipboard.writeText(text);
  } catch {}
  const field = make('textarea', { value: text, className: 'unseen' });
  (document.querySelector('dialog[open]') ?? document.body).append(field);
  field.select();
  document.execCommand('copy');
  field.remove();
}

function commandButton(command) {
  const button = make('button', { type: 'button', className: 'command', title: 'Copy this command' },
    make('code', {}, command));
  button.onclick = async () => {
    await copy(command);
    button.classList.add('copied');
    announce('Copied.');
    setTimeout(() => button.classList.remove('copied'), 1500);
  };
  return button;
}

// Texts that a screen reader has yet to read aloud. Those of one second are read together, four at most.
const unread = [];
function announce(text) {
  if (unread.push(text) > 1) return;
  setTimeout(() => {
    const texts = unread.splice(0);
    const rest = texts.length > 4 ? ` And ${texts.length - 4} more.` : '';
    $('news').textContent = texts.slice(0, 4).join(' ') + rest;
  }, 1000);
}
