// Follows logs. Output only ever becomes text nodes, never markup.
import { connect } from "./patch.js";

const LINES_MAX = 10000;
// A longer line is broken, so that output without line breaks cannot grow without limit.
const LINE_LENGTH_MAX = 16384;
const DRAW_MS = 100;
const RETRY_MS = 3000;
const ESCAPE = /\x1b\[([0-9;?]*)([@-~])/g;
const TIMESTAMP = /^.{0,24}?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)?)/;

const plain = (line) => line.text.replace(ESCAPE, "");

function restyle(style, codes) {
  while (codes.length) {
    const code = codes.shift();
    if (code === 0 || code === 39) style.colour = "";
    if (code === 0 || code === 22) style.weight = "";
    if (code === 1) style.weight = "bold";
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) style.colour = `fg${code % 10}`;
    // Extended colours are skipped together with their arguments.
    if (code === 38 || code === 48) codes.splice(0, codes[0] === 5 ? 2 : 4);
  }
}

function render(line) {
  const element = document.createElement("samp");
  element.className = line.stream;
  if (line.label) element.dataset.label = line.label;
  const style = { colour: "", weight: "" };
  const pieces = line.text.split(ESCAPE);
  for (let at = 0; at < pieces.length; at += 3) {
    const span = { className: `${style.colour} ${style.weight}`, textContent: pieces[at] };
    element.append(Object.assign(document.createElement("span"), span));
    if (pieces[at + 2] === "m") restyle(style, pieces[at + 1].split(";").map(Number));
  }
  return element;
}

// The newest lines of several streams.
class Lines {
  all = [];
  sources = new Map();

  add({ source: id, label, stream, data }) {
    if (!this.sources.has(id)) this.sources.set(id, { decoder: new TextDecoder(), unfinished: null });
    const source = this.sources.get(id);
    const bytes = Uint8Array.from(atob(data), (letter) => letter.charCodeAt(0));
    source.decoder.decode(bytes, { stream: true }).split("\n").forEach((text, at, texts) => {
      const isLast = at === texts.length - 1;
      if (isLast && !text) return;
      const line = source.unfinished ?? this.insert({ id, label, stream, text: "" }, text);
      line.text += text.replace(/\r$/, "");
      line.element = null;
      source.unfinished = isLast && line.text.length < LINE_LENGTH_MAX ? line : null;
    });
    this.all.splice(0, this.all.length - LINES_MAX);
  }

  // A line with a timestamp goes before the later lines of other streams. Others stay in the order of arrival.
  insert(line, text) {
    line.time = Date.parse(TIMESTAMP.exec(text)?.[1]);
    this.all.splice(this.all.findLastIndex((other) => other.id === line.id || !(other.time > line.time)) + 1, 0, line);
    return line;
  }
}

// Makes a screen show these lines. Returns a function that takes a screen which follows its end back there.
function fill(screen, lines, follows) {
  const atEnd = screen.scrollHeight - screen.scrollTop - screen.clientHeight < 40;
  const wanted = new Set(lines.map((line) => line.element));
  [...screen.childNodes].forEach((node) => wanted.has(node) || node.remove());
  let next = screen.firstChild;
  wanted.forEach((element) => (element === next ? (next = next.nextSibling) : screen.insertBefore(element, next)));
  return () => atEnd && follows && (screen.scrollTop = screen.scrollHeight);
}

class Viewer {
  lines = new Lines();
  shown = [];
  stream = "";

  constructor(section) {
    this.section = section;
    this.screen = section.querySelector(".screen");
    this.errors = Object.assign(this.screen.cloneNode(), { hidden: true, ariaLabel: "Log of stderr" });
    this.screen.after(this.errors);
    this.status = section.querySelector("[role=status]");
    this.controls = section.querySelector("form").elements;
    this.screen.scrollTop = this.screen.scrollHeight;
  }

  follow() {
    const lines = new Lines();
    this.problem = "";
    connect("logs", { page: this.section.dataset.page }, (message) => {
      if (message.error) this.problem = message.error;
      this.busy = message.busy;
      if (message.data) {
        this.lines = lines;
        lines.add(message);
      }
      this.drawing ??= setTimeout(() => this.draw(), DRAW_MS);
    }, (reason) => {
      this.status.textContent = this.problem = `Not connected. ${reason}`;
      if (this.section.isConnected) setTimeout(() => this.follow(), RETRY_MS);
    });
  }

  pattern() {
    const field = this.controls.pattern;
    field.ariaInvalid = "false";
    try {
      return field.value ? new RegExp(field.value, "i") : null;
    } catch {
      field.ariaInvalid = "true";
      return null;
    }
  }

  draw() {
    this.drawing = null;
    const { screen, errors, controls } = this;
    const [pattern, all] = [this.pattern(), this.paused ?? this.lines.all];
    const state = this.paused ? "Paused." : all.length ? "Following." : "Waiting for output.";
    this.status.textContent = this.problem || this.busy || state;
    // The text that came with the page stays until the first line arrives.
    if (!all.length) return;
    this.shown = all.filter((line) => {
      const matches = pattern?.test(plain(line));
      line.element ??= render(line);
      line.element.classList.toggle("match", Boolean(matches) && !controls.only.checked);
      return (!this.stream || line.stream === this.stream) && (matches !== false || !controls.only.checked);
    });
    // Only timestamps tell the order between the two streams. Without them, stderr gets a screen of its own.
    const [out, err] = ["stdout", "stderr"].map((stream) => this.shown.filter((line) => line.stream === stream));
    const apart = out.length > 0 && err.length > 0 && this.shown.some((line) => Number.isNaN(line.time));
    const scrolls = [fill(errors, apart ? err : [], !this.paused), fill(screen, apart ? out : this.shown, !this.paused)];
    errors.hidden = !apart;
    for (const each of [screen, errors]) {
      each.classList.toggle("wrap", controls.wrap.checked);
      each.classList.toggle("half", apart);
    }
    scrolls.forEach((scroll) => scroll());
    if (apart) this.status.textContent += " Standard error is shown below standard output.";
  }

  save() {
    const text = this.shown.map((line) => `${line.label && `${line.label} `}${plain(line)}\n`);
    const href = URL.createObjectURL(new Blob(text, { type: "text/plain" }));
    Object.assign(document.createElement("a"), { href, download: "drover.log" }).click();
    URL.revokeObjectURL(href);
  }
}

export function start(section) {
  const viewer = new Viewer(section);
  const { pause, save } = viewer.controls;
  const streams = section.querySelectorAll(".segments button");
  section.onsubmit = (event) => event.preventDefault();
  section.oninput = () => viewer.draw();
  save.onclick = () => viewer.save();
  pause.onclick = () => {
    viewer.paused = viewer.paused ? null : [...viewer.lines.all];
    pause.textContent = viewer.paused ? "Follow" : "Pause";
    viewer.draw();
  };
  streams.forEach((button) => (button.onclick = () => {
    streams.forEach((other) => (other.ariaPressed = other === button));
    viewer.stream = button.value;
    viewer.draw();
  }));
  viewer.follow();
}
