// Keeps a visible page up to date: over a socket, or by fetching it while there is none.
import { connect, fetchElement, morph, parse, patched } from "./patch.js";

const RETRY_MS = 5000;
// How long after the pointer's last movement the rows under it stay in place.
const AIMING_MS = 2000;
const UNITS = [["d", 86400], ["h", 3600], ["m", 60], ["s", 1]];

const [page, offline, held] = ["page", "offline", "held"].map((id) => document.getElementById(id));
const clockOffset = Number(document.body.dataset.now) - Date.now();
let socket, retry, waiting;
let confirmedAt = new Date();
let movedAt = 0;

function showAges(root) {
  for (const time of root.querySelectorAll("time")) {
    const date = new Date(time.dateTime);
    const seconds = (Date.now() + clockOffset - date) / 1000;
    const [unit, size] = UNITS.find(([, size]) => Math.abs(seconds) >= size) ?? UNITS.at(-1);
    const amount = Math.floor(Math.abs(seconds) / size) + unit;
    const text = seconds < -2 ? `in ${amount}` : `${amount} ago`;
    if (time.textContent !== text) time.textContent = text;
    time.title ||= date.toString();
  }
}

function inUse(element) {
  const selection = getSelection();
  return (element.matches(":hover") && Date.now() - movedAt < AIMING_MS)
    || (!selection.isCollapsed && element.contains(selection.anchorNode));
}

function show(content, force = false) {
  const fresh = content.cloneNode(true);
  let newRows = 0;
  waiting = null;
  showAges(fresh);
  morph(page, fresh, (element, added) => {
    if (force || element.nodeName !== "TBODY" || !inUse(element)) return false;
    newRows += added;
    waiting = content;
    return true;
  });
  held.hidden = newRows === 0;
  held.textContent = `${newRows} new`;
  document.dispatchEvent(new Event("updated"));
}

function confirm() {
  confirmedAt = new Date();
  offline.hidden = true;
}

function stop() {
  clearTimeout(retry);
  socket?.close();
}

function follow() {
  stop();
  if (document.hidden || !page.dataset.live) return;
  let parts = [];
  socket = connect("live", { page: page.dataset.live }, (message) => {
    confirm();
    if (!Array.isArray(message)) return;
    parts = patched(parts, message);
    show(parse(parts.join("")));
  }, poll);
}

async function poll() {
  retry = setTimeout(follow, RETRY_MS);
  const asked = socket;
  const content = await fetchElement(page.dataset.live, "#page");
  if (content) {
    confirm();
    if (asked === socket) show(content);
  } else {
    offline.textContent = `The connection to the server is lost. This page is from ${confirmedAt.toLocaleTimeString()}.`;
    offline.hidden = false;
  }
}

// Shows the same page with another query, without loading it anew.
export function requery(url) {
  if (!page.dataset.live) return;
  history.replaceState(null, "", url);
  page.dataset.live = url;
  movedAt = 0;
  follow();
}

addEventListener("pointermove", () => (movedAt = Date.now()));
addEventListener("pagehide", stop);
document.addEventListener("visibilitychange", follow);
held.onclick = () => show(waiting, true);
setInterval(() => (waiting ? show(waiting) : showAges(page)), 1000);
showAges(page);
follow();
