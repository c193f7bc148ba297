// Keyboard shortcuts, and the suggestions of the search field.
import { fetchElement, inRegion } from "./patch.js";

const search = document.querySelector("#find input");
const suggestions = document.getElementById("suggestions");
let prefix = "";
let typing;

function step(selector, by) {
  const all = [...document.querySelectorAll(selector)];
  all[Math.max(all.indexOf(document.activeElement) + by, 0)]?.focus();
}

const ROWS = "tbody td:first-child > a";
const ACTIONS = {
  "/": () => { search.focus(); search.select(); },
  "?": () => document.getElementById("keys").togglePopover(),
  g: () => (prefix = "g "),
  r: () => (prefix = "r "),
  j: () => step(ROWS, 1),
  k: () => step(ROWS, -1),
};

addEventListener("keydown", (event) => {
  const busy = event.target.closest?.("input, textarea, select, dialog");
  if (busy || event.ctrlKey || event.metaKey || event.altKey || "keysOff" in document.documentElement.dataset) return;
  const keys = prefix + event.key;
  const link = document.querySelector(`[data-key="${CSS.escape(keys)}"]`);
  prefix = "";
  if (link) link.click();
  else if (ACTIONS[keys]) ACTIONS[keys]();
  else return;
  event.preventDefault();
});

search.form.onkeydown = (event) => {
  if (event.key === "Escape") document.activeElement.blur();
  if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
  step("#find input, #suggestions a", event.key === "ArrowDown" ? 1 : -1);
  event.preventDefault();
};

// Safari gives a clicked link no focus, so the list would close before the click.
suggestions.onmousedown = (event) => event.preventDefault();

search.oninput = () => {
  clearTimeout(typing);
  typing = setTimeout(async () => {
    const text = search.value;
    const results = text && await fetchElement(`/ui/search?${inRegion({ suggest: true, search: text })}`, ".results");
    if (text === search.value) suggestions.replaceChildren(...(results ? [results] : []));
  }, 100);
};
