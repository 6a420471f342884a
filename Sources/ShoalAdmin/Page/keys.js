// Mouse and keyboard in the list of members. The Tab key stops there once; arrow keys move between members.

let tabStop = null;
function moveTabStop(button) {
  if (tabStop) tabStop.tabIndex = -1;
  tabStop = button;
  if (button) button.tabIndex = 0;
}

// Returns the index of the nearest member in the row above or below, as seen on the screen.
function neighbour(all, from, step) {
  const places = all.map(button => button.getBoundingClientRect()), start = places[from];
  let row = from + step;
  while (places[row] && Math.abs(places[row].top - start.top) < 4) row += step;
  let best = row;
  for (let next = row; places[next] && Math.abs(places[next].top - places[row].top) < 4; next += step) {
    if (Math.abs(places[next].left - start.left) < Math.abs(places[best].left - start.left)) best = next;
  }
  return best;
}

$('members').onkeydown = event => {
  const all = [...$('members').querySelectorAll('.member')], from = all.indexOf(event.target);
  const next = from < 0 ? null : {
    ArrowRight: () => from + 1, ArrowLeft: () => from - 1, Home: () => 0, End: () => all.length - 1,
    ArrowDown: () => neighbour(all, from, 1), ArrowUp: () => neighbour(all, from, -1),
  }[event.key];
  if (!next) return;
  event.preventDefault();
  all[next()]?.focus();
};

const entryAt = ({ target }) => (target.closest('.row') ?? target).querySelector('.member')?.entry
  ?? target.closest('.member')?.entry;

// Shows the name of the member below the mouse or with the focus, since the small squares have no names.
const peek = event => setText($('peek'), view === 'squares' ? entryAt(event)?.button.title ?? '' : '');

$('members').onmouseover = peek;
$('members').addEventListener('focusin', event => {
  const { entry } = event.target;
  if (!entry) return;
  moveTabStop(entry.button);
  peek(event);
  if (choices.member) openDetails(entry.name);
});
$('members').onclick = event => {
  const entry = entryAt(event);
  // A click that ends a selection of text opens nothing, so that the text can be copied.
  if (entry && getSelection().isCollapsed) openDetails(entry.name);
};

document.addEventListener('keydown', event => {
  if (event.key !== '/' || event.target.closest('input, select, dialog') || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  $('find').focus();
});
