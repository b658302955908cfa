// Keeps the page up to date: fetches it again and changes only what differs, so that focus, typed text, scrolling and
// opened sections are kept. Every page works without this script.
"use strict";

const isElement = node => node.nodeType === Node.ELEMENT_NODE;

// Elements with the same key are the same thing in two versions of a page.
function getKey(element) {
  const name = ["data-key", "id", "aria-labelledby", "action", "name"].find(one => element.hasAttribute(one));
  return `${element.nodeName} ${name ? element.getAttribute(name) : element.classList[0] ?? ""}`;
}

function updateAttributes(current, fresh) {
  const isUsersChoice = name => name === "open" && current.nodeName === "DETAILS";
  for (const { name } of [...current.attributes])
    if (!fresh.hasAttribute(name) && !isUsersChoice(name)) current.removeAttribute(name);
  // A field that was edited ignores its value attribute.
  for (const { name, value } of fresh.attributes)
    if (current.getAttribute(name) !== value && !isUsersChoice(name)) current.setAttribute(name, value);
}

// Maps the fresh element's children to their counterparts, and removes the current children that have none.
function matchChildren(current, fresh) {
  const byKey = new Map();
  for (const child of current.children) byKey.set(getKey(child), [...byKey.get(getKey(child)) ?? [], child]);
  const matches = new Map([...fresh.children].map(child => [child, byKey.get(getKey(child))?.shift()]));
  for (const unmatched of [...byKey.values()].flat()) unmatched.remove();
  return matches;
}

function update(current, fresh) {
  if (current.isEqualNode(fresh)) return;
  updateAttributes(current, fresh);
  if (current.nodeName === "TEXTAREA") return;
  const matches = matchChildren(current, fresh);
  let at = current.firstChild;
  const advance = () => {
    const passed = at;
    at = at.nextSibling;
    return passed;
  };
  for (const next of [...fresh.childNodes]) {
    const match = matches.get(next);
    if (match) {
      while (!isElement(at)) advance().remove();
      // Moving an element would take the focus from it, so move the others instead.
      if (match.contains(document.activeElement)) while (at !== match) current.append(advance());
      if (at === match) advance();
      else current.insertBefore(match, at);
      update(match, next);
    } else if (!isElement(next) && at?.nodeType === next.nodeType) {
      const text = advance();
      if (text.nodeValue !== next.nodeValue) text.nodeValue = next.nodeValue;
    } else current.insertBefore(document.importNode(next, true), at);
  }
  while (at) advance().remove();
}

// A selected model stays in the list when the order moves it to another page. Its copies are then unknown.
function keepSelectedRows(fresh) {
  for (const box of document.querySelectorAll(".model .pick:checked")) {
    if (fresh.querySelector(`.model[data-key="${box.value}"]`)) continue;
    const row = box.closest(".model");
    const section = fresh.querySelector(".models");
    if (!section) return;
    if (!section.querySelector(".rows")) section.append(box.form.cloneNode(true), row.parentNode.cloneNode());
    const kept = section.querySelector(".rows").appendChild(row.cloneNode(true));
    for (const outdated of kept.querySelectorAll(".comb, .why, .name .small")) outdated.remove();
    kept.querySelector(".copies").textContent = "No longer on this page";
  }
}

function formatBytes(bytes) {
  const power = Math.min(5, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${(bytes / 1000 ** power).toFixed(power ? 1 : 0)} ${["B", "kB", "MB", "GB", "TB", "PB"][power]}`;
}

const listVisibleBoxes = () => [...document.querySelectorAll(":not([hidden]) > .pick")];

function showSelection() {
  const all = document.querySelector(".pick-all");
  if (!all) return;
  const visible = listVisibleBoxes();
  const picked = [...document.querySelectorAll(".pick:checked")];
  all.checked = visible.length > 0 && visible.every(box => box.checked);
  all.indeterminate = !all.checked && visible.some(box => box.checked);
  const size = formatBytes(picked.reduce((sum, box) => sum + Number(box.dataset.bytes), 0));
  document.querySelector(".picked").textContent = picked.length ? `${picked.length} selected, ${size}` : "Select all";
  for (const button of all.form.querySelectorAll("button")) button.disabled = picked.length === 0;
  const total = document.getElementById("picked-size");
  if (!total) return;
  total.textContent = `${size} in ${picked.length} ${picked.length === 1 ? "file" : "files"}`;
  // The server's summary describes the files that were ticked at first.
  const isEdited = [...document.querySelectorAll(".pick")].some(box => box.checked !== box.defaultChecked);
  document.getElementById("contents").hidden = isEdited;
}

function changeSelection({ target }) {
  if (target.matches(".pick-all")) for (const box of listVisibleBoxes()) box.checked = target.checked;
  if (target.matches(".pick-filter"))
    for (const name of document.querySelectorAll(".file-list bdi"))
      name.parentNode.hidden = !name.textContent.toLowerCase().includes(target.value.toLowerCase());
  showSelection();
}

function showStale(reason) {
  document.documentElement.classList.toggle("silent", reason !== "");
  const banner = document.querySelector(".silence");
  banner.hidden = reason === "";
  if (banner.textContent !== reason) banner.textContent = reason;
}

async function refresh() {
  // The response to a form never changes.
  if (document.hidden || intervalMs === 0 || location.pathname.includes("/do/")) return;
  try {
    const response = await fetch(location.pathname + location.search, { headers: { Accept: "text/html" } });
    if (response.status === 401 || response.redirected)
      return showStale("You are signed out. Reload the page to sign in.");
    // A reverse proxy answers for a daemon that has stopped.
    if (!response.ok) return showStale("The node cannot update this page. It may be out of date.");
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
    showStale("");
    if (document.title !== fresh.title) document.title = fresh.title;
    keepSelectedRows(fresh);
    update(document.querySelector("main"), fresh.querySelector("main"));
    showSelection();
  } catch {
    showStale("The node is not responding. This page may be out of date.");
  }
}

// A page that is slow to compute is requested less often, so that it takes a twentieth of the daemon's time at most.
// The quickest recent request shows its cost: a busy moment must not leave the page out of date for minutes.
async function keepRefreshing(recentMs) {
  const started = performance.now();
  await refresh();
  const latestMs = [...recentMs.slice(-2), performance.now() - started];
  setTimeout(keepRefreshing, Math.max(intervalMs, 20 * Math.min(...latestMs)), latestMs);
}

async function copy(event) {
  const button = event.target.closest("button.copy, button[data-copy]");
  if (!button) return;
  const code = button.previousElementSibling;
  // Browsers offer the clipboard API only over HTTPS and on loopback.
  if (navigator.clipboard) await navigator.clipboard.writeText(code.textContent);
  else {
    if (code.select) code.select();
    else getSelection().selectAllChildren(code);
    if (!document.execCommand("copy")) return;
  }
  // The next refresh resets the label.
  if (button.matches(".copy")) button.setAttribute("aria-label", "Copied");
  else button.textContent = "Copied";
}

const intervalMs = 1000 * Number(document.querySelector("main").dataset.refresh);

document.documentElement.classList.add("live");
document.addEventListener("click", copy);
document.addEventListener("input", changeSelection);
// Enter in the filter must not publish the model.
document.querySelector(".pick-filter")?.addEventListener("keydown", event => {
  if (event.key === "Enter") event.preventDefault();
});
addEventListener("pageshow", showSelection);
document.addEventListener("visibilitychange", refresh);
if (intervalMs > 0) setTimeout(keepRefreshing, intervalMs, [0]);
