// Adds line numbers, colours and the mark of an error to a text area.
//
// The text area stays the editor, with its undo, selection and accessibility. Its letters are transparent, and a copy
// of its lines shows through from behind. The stylesheet makes both wrap alike, and the copy sets the height.

// A string, a comment, or a number, boolean or null. Each line is read alone, so a heredoc is coloured like code.
const TOKEN = /("(?:[^"\\]|\\.)*"?|(?<!\S)(?:#|\/\/).*|(?<![\w.-])(?:\d[\d.]*|true|false|null)(?![\w-]))/;

const element = (name, properties) => Object.assign(document.createElement(name), properties);

function render(text) {
  const line = element("div");
  text.split(TOKEN).forEach((piece, at) => {
    const className = { '"': "string", "#": "comment", "/": "comment" }[piece[0]] ?? "literal";
    line.append(at % 2 ? element("span", { className, textContent: piece }) : piece);
  });
  return line;
}

// Replaces only the lines that an edit has changed, so the mark of an error stays until its line is edited.
function update(copy, before, after) {
  const shared = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shared && before[head] === after[head]) head++;
  while (head + tail < shared && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const lines = [...copy.children];
  const fresh = document.createDocumentFragment();
  after.slice(head, after.length - tail).forEach((text) => fresh.append(render(text)));
  copy.insertBefore(fresh, lines[before.length - tail] ?? null);
  lines.slice(head, before.length - tail).forEach((line) => line.remove());
}

function markFault(area, frame, line) {
  const reveal = () => (frame.scrollTop = line.offsetTop - frame.clientHeight / 2);
  line.className = "fault";
  reveal();
  document.querySelector("[data-line]")?.addEventListener("click", (event) => {
    const number = [...(line.parentNode?.children ?? [])].indexOf(line);
    if (number < 0) return;
    const end = area.value.split("\n", number + 1).join("\n").length;
    area.setSelectionRange(end - line.textContent.length, end);
    area.focus({ preventScroll: true });
    frame.scrollIntoView({ block: "nearest" });
    reveal();
    event.preventDefault();
  });
}

export function start(field) {
  const area = field.querySelector("textarea");
  const [frame, copy] = [element("div", { className: "code" }), element("div", { ariaHidden: "true" })];
  const hadFocus = document.activeElement === area;
  area.replaceWith(frame);
  frame.append(copy, area);
  if (hadFocus) area.focus();
  let lines = [];
  const draw = () => update(copy, lines, (lines = area.value.split("\n")));
  area.addEventListener("input", draw);
  // The browser scrolls the text area to its caret before the copy has grown.
  area.addEventListener("scroll", () => area.scrollTo(0, 0));
  draw();
  const fault = copy.children[Math.min(Number(field.dataset.fault), lines.length) - 1];
  if (fault) markFault(area, frame, fault);
}
