// Improves what already works without scripts, and starts the scripts that a page names in `data-script`.
import { requery } from "./live.js";
import "./keys.js";

// A reload or a bookmark must not repeat the notice of an action.
const url = new URL(location);
["after", "done"].forEach((name) => url.searchParams.has(name) && url.searchParams.delete(name));
if (/^\/ui\/?$/.test(url.pathname)) url.pathname = "/ui/jobs";
if (url.href !== location.href) history.replaceState(null, "", url);

const started = new WeakSet();
function startScripts() {
  for (const element of document.querySelectorAll("[data-script]")) {
    if (!started.has(element)) import(`./${element.dataset.script}.js`).then(({ start }) => start(element));
    started.add(element);
  }
}
document.addEventListener("updated", startScripts);
startScripts();

const label = document.getElementById("label");
if (label) Object.assign(label.style, { backgroundColor: label.dataset.background, color: label.dataset.colour });

const regions = document.querySelector("details#region");
if (regions) {
  addEventListener("click", ({ target }) => regions.contains(target) || (regions.open = false));
  addEventListener("keydown", ({ key }) => key === "Escape" && (regions.open = false));
}

const dialog = document.querySelector("dialog");
if (dialog) {
  dialog.open = false;
  dialog.showModal();
  dialog.oncancel = () => dialog.querySelector("[data-cancel]").click();
}

// Lists follow their filters while the viewer types. An expression waits for Enter, because half of one is an error.
let typing;
addEventListener("input", ({ target: { form, name } }) => {
  if (form?.id !== "filters" || name === "filter") return;
  clearTimeout(typing);
  const query = new URLSearchParams(location.search);
  query.delete("page");
  new FormData(form).forEach((value, name) => (value ? query.set(name, value) : query.delete(name)));
  typing = setTimeout(requery, 150, `${location.pathname}?${query}`);
});

// A double click must not dispatch a job twice.
let postedAt = 0;
addEventListener("submit", (event) => {
  if (event.target.method !== "post") return;
  if (Date.now() - postedAt < 1000) event.preventDefault();
  postedAt = Date.now();
});

document.querySelector("[data-fills]")?.addEventListener("change", async ({ target }) => {
  const field = document.getElementById(target.dataset.fills);
  if (!target.files.length) return;
  field.value = await target.files[0].text();
  field.dispatchEvent(new Event("input", { bubbles: true }));
});

// A plan is void once its job is edited.
document.getElementById("editor")?.addEventListener("input", () => {
  const run = document.querySelector("#plan button");
  if (run) run.replaceWith("The job was edited. Plan it again to run it.");
});
