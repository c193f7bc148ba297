// Draws many nodes on a canvas, from the bytes that src/part/cluster.rs writes.
import { fetchElement } from "./patch.js";

const NODE_BYTES = 2;
const TONES = ["running", "unplaced", "failed", "lost", "pending"];
const [ORIGIN, TARGET] = [1, 2];

function read(element) {
  return [...element.querySelectorAll("data")].flatMap((data) => {
    const bytes = atob(data.value);
    return Array.from({ length: bytes.length / NODE_BYTES }, (_, at) => {
      const [flags, percent] = [0, 1].map((offset) => bytes.charCodeAt(at * NODE_BYTES + offset));
      return { tone: TONES[flags & 15], role: flags >> 4, percent, place: `${data.dataset.id}.${at}` };
    });
  });
}

// A sentence about a node, with a link to its page. The query has the filters that the picture was drawn with.
const describe = ({ place }) => fetchElement(`/ui/topology${location.search || "?"}&describe=${place}`, "#description");

// The stylesheet's colours in the current theme.
function palette(canvas) {
  return Object.fromEntries([...TONES, "complete", "fill", "text"].map((name) => {
    canvas.style.color = `var(--${name})`;
    return [name, getComputedStyle(canvas).color];
  }));
}

function drawNode(pen, colours, { tone, role, percent }, x, y, side) {
  pen.strokeStyle = colours[role === ORIGIN ? "unplaced" : tone];
  pen.fillStyle = colours[role === TARGET ? "complete" : "fill"];
  if (role === ORIGIN) return pen.strokeRect(x + 1, y + 1, side - 2, side - 2);
  pen.fillRect(x, y, side, side);
  if (role === TARGET) return;
  pen.fillStyle = colours[tone];
  const height = Math.ceil((side * percent) / 100);
  if (tone === "running") pen.fillRect(x, y + side - height, side, height);
  else if (tone === "unplaced") pen.fill(new Path2D(`M${x} ${y + side}h${side}l${-side / 2} ${-side}z`));
  else pen.stroke(new Path2D(`M${x} ${y}l${side} ${side}m0 ${-side}l${-side} ${side}`));
}

export function start(element) {
  const [canvas, caption] = ["canvas", "p"].map((name) => element.querySelector(name));
  let nodes = read(element);
  let chosen = -1;
  let step, columns, asking;

  function draw() {
    if (!element.isConnected) return;
    const width = canvas.clientWidth;
    step = Math.max(8, Math.min(28, Math.floor(Math.sqrt((width * 480) / nodes.length))));
    columns = Math.max(1, Math.floor(width / step));
    canvas.width = width * devicePixelRatio;
    canvas.height = Math.ceil(nodes.length / columns) * step * devicePixelRatio;
    const [pen, colours] = [canvas.getContext("2d"), palette(canvas)];
    const corner = (at) => [(at % columns) * step + 1, Math.floor(at / columns) * step + 1];
    pen.scale(devicePixelRatio, devicePixelRatio);
    pen.lineWidth = 2;
    nodes.forEach((node, at) => drawNode(pen, colours, node, ...corner(at), step - 2));
    pen.strokeStyle = colours.text;
    if (nodes[chosen]) pen.strokeRect(...corner(chosen), step - 2, step - 2);
  }

  function choose(at) {
    if (at === chosen || !nodes[at]) return;
    chosen = at;
    draw();
    clearTimeout(asking);
    asking = setTimeout(async (node) => {
      const description = await describe(node);
      if (at === chosen) caption.textContent = description?.textContent ?? "The server does not answer.";
    }, 60, nodes[at]);
  }

  async function open() {
    const link = nodes[chosen] && (await describe(nodes[chosen]))?.querySelector("a");
    if (link) location.assign(link.getAttribute("href"));
  }

  const under = ({ offsetX, offsetY }) => Math.floor(offsetY / step) * columns + Math.min(Math.floor(offsetX / step), columns - 1);
  canvas.onmousemove = (event) => choose(under(event));
  canvas.onclick = (event) => under(event) === chosen && open();
  canvas.onkeydown = (event) => {
    const by = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
    if (event.key === "Enter") open();
    if (!by) return;
    event.preventDefault();
    choose(chosen < 0 ? 0 : chosen + by);
  };
  document.addEventListener("updated", () => { nodes = read(element); draw(); });
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);
  addEventListener("resize", draw);
  draw();
}
