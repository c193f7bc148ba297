// Shows the rows of a screen that the server keeps (src/terminal.rs), and sends keys.
import { connect, morph, parse, patched } from "./patch.js";

const KEYS = {
  Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b",
  ArrowUp: "\x1b[A", ArrowDown: "\x1b[B", ArrowRight: "\x1b[C", ArrowLeft: "\x1b[D", Home: "\x1b[H", End: "\x1b[F",
  Delete: "\x1b[3~", PageUp: "\x1b[5~", PageDown: "\x1b[6~",
  F1: "\x1bOP", F2: "\x1bOQ", F3: "\x1bOR", F4: "\x1bOS", F10: "\x1b[21~",
};

// What a key sends, unless it types text or belongs to the browser.
function sequence({ key, ctrlKey, shiftKey, altKey, metaKey, isComposing }) {
  if (isComposing || metaKey || (shiftKey && (ctrlKey || key === "Tab"))) return undefined;
  const isControl = ctrlKey && !altKey && /^[a-uw-z[\]\\ ]$/i.test(key);
  return isControl ? String.fromCharCode(key.charCodeAt(0) & 31) : KEYS[key];
}

function size(screen) {
  const style = getComputedStyle(screen);
  const ruler = Object.assign(document.createElement("canvas").getContext("2d"), { font: `${style.fontSize} ${style.fontFamily}` });
  return {
    columns: Math.floor((screen.clientWidth - 2 * parseFloat(style.paddingLeft)) / ruler.measureText("0").width),
    rows: Math.floor((screen.clientHeight - 2 * parseFloat(style.paddingTop)) / parseFloat(style.lineHeight)),
  };
}

const words = (line) => [...line.matchAll(/"([^"]*)"|'([^']*)'|\S+/g)].map((word) => word[1] ?? word[2] ?? word[0]);

export function start(section) {
  const [form, screen, input, status] = ["form", ".screen", "textarea", "[role=status]"].map((one) => section.querySelector(one));
  let socket;

  function open() {
    const { allocation, task } = section.dataset;
    let parts = [];
    socket?.close();
    status.textContent = "Connecting.";
    const command = JSON.stringify(words(form.elements.command.value));
    socket = connect("terminal", { allocation, task, command }, (message) => {
      if (Array.isArray(message)) {
        const atEnd = screen.scrollHeight - screen.scrollTop - screen.clientHeight < 40;
        if (!parts.length) status.textContent = "Connected.";
        parts = patched(parts, message);
        morph(screen, parse(parts.join("")));
        if (atEnd) screen.scrollTop = screen.scrollHeight;
      } else if (message.exited) {
        status.textContent = `The command ended with exit code ${message.result.exit_code}.`;
        socket.close();
      }
    }, (reason) => (status.textContent = `Not connected. ${reason}`));
    socket.send(size(screen));
    input.focus();
  }

  function type(text) {
    // A long paste is sent in pieces below the server's limit for a message.
    for (const keys of text.match(/[^]{1,4096}/gu) ?? []) socket?.send({ keys });
    screen.scrollTop = screen.scrollHeight;
  }

  function typed(event) {
    if (event.isComposing) return;
    type(input.value.replaceAll("\n", "\r"));
    input.value = "";
  }

  form.onsubmit = (event) => { event.preventDefault(); open(); };
  screen.onclick = () => getSelection().isCollapsed && input.focus();
  input.addEventListener("input", typed);
  input.addEventListener("compositionend", typed);
  input.onkeydown = (event) => {
    if (sequence(event) === undefined) return;
    event.preventDefault();
    type(sequence(event));
  };
  addEventListener("resize", () => socket?.send(size(screen)));
  // A link on another site must not start a process.
  if (document.referrer.startsWith(`${location.origin}/`)) open();
  else form.elements.command.focus();
}
