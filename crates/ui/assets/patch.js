// Sockets to the server, and changing the document to match new markup with as few changes as possible.

// The only markup that scripts parse is the server's, which has escaped all text in it.
const policy = window.trustedTypes?.createPolicy("drover", { createHTML: (markup) => markup });
// The server sends a message at least every 10 s.
const SILENCE_MAX_MS = 25000;

// The query of a request to the region that this tab shows.
export function inRegion(parameters) {
  const region = new URLSearchParams(location.search).get("region");
  return new URLSearchParams(region ? { ...parameters, region } : parameters);
}

export function parse(markup) {
  const template = document.createElement("template");
  template.innerHTML = policy?.createHTML(markup) ?? markup;
  return template.content;
}

// Fetches a page and returns one of its elements, or null.
export async function fetchElement(url, selector) {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(10000) });
    return parse(await response.text()).querySelector(selector);
  } catch {
    return null;
  }
}

// Opens a socket. `closed` gets the reason, unless the caller closed it.
export function connect(name, parameters, received, closed) {
  const origin = location.origin.replace(/^http/, "ws");
  const socket = new WebSocket(`${origin}/ui/socket/${name}?${inRegion(parameters)}`);
  let silence;
  const close = () => {
    clearTimeout(silence);
    socket.onmessage = socket.onclose = null;
    if (socket.readyState === WebSocket.CONNECTING) socket.onopen = () => socket.close();
    else socket.close();
  };
  const end = (reason) => { close(); closed(reason); };
  const heard = () => {
    clearTimeout(silence);
    silence = setTimeout(end, SILENCE_MAX_MS, "");
  };
  heard();
  socket.onmessage = ({ data }) => { heard(); received(JSON.parse(data)); };
  socket.onclose = ({ reason }) => end(reason);
  const early = [];
  socket.onopen = () => early.forEach((text) => socket.send(text));
  const send = (message) => {
    if (socket.readyState === WebSocket.CONNECTING) early.push(JSON.stringify(message));
    else if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
  };
  return { close, send };
}

// The parts that a patch of src/changes.rs makes of the old ones.
export const patched = (parts, patch) => patch.flatMap((step) => (Array.isArray(step) ? parts.slice(...step) : step));

const identity = (node) => `${node.nodeName} ${node.getAttribute?.("id") ?? node.dataset?.id ?? ""}`;

// Gives `old` the children of `fresh`, and keeps the nodes that both have, with their focus and input. Where
// `hold(element, added)` is true, the children are updated, but none is added, moved or removed.
export function morph(old, fresh, hold = () => false) {
  const before = [...old.childNodes];
  const unused = Map.groupBy(before, identity);
  const after = [...fresh.childNodes].map((node) => {
    const known = unused.get(identity(node))?.shift();
    if (known && !known.isEqualNode(node)) update(known, node, hold);
    return known ?? node;
  });
  if (after.length === before.length && after.every((node, at) => node === before[at])) return;
  if (hold(old, after.filter((node) => node.parentNode !== old).length)) return;
  [...unused.values()].flat().forEach((node) => node.remove());
  let next = old.firstChild;
  for (const node of after) {
    if (node === next) next = next.nextSibling;
    else old.insertBefore(node, next);
  }
}

function update(old, fresh, hold) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    old.nodeValue = fresh.nodeValue;
  } else if (!(old.hasAttribute("data-scripted") && fresh.hasAttribute("data-scripted"))) {
    for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
      const value = fresh.getAttribute(name);
      // The viewer decides what is unfolded.
      if (name === "open" || value === old.getAttribute(name)) continue;
      if (value === null) old.removeAttribute(name);
      else old.setAttribute(name, value);
    }
    morph(old, fresh, hold);
  }
}
