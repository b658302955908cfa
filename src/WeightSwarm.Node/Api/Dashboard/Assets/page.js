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
  for (const { name } of [...current.attributes])
    if (!fresh.hasAttribute(name) && !(name === "open" && current.nodeName === "DETAILS"))
      current.removeAttribute(name);
  // A field that was edited ignores its value attribute.
  for (const { name, value } of fresh.attributes)
    if (current.getAttribute(name) !== value) current.setAttribute(name, value);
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

function showStale(reason) {
  document.documentElement.classList.toggle("silent", reason !== "");
  const banner = document.querySelector(".silence");
  banner.hidden = reason === "";
  if (banner.textContent !== reason) banner.textContent = reason;
}

async function refresh() {
  // The response to a form cannot be fetched again.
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
    update(document.querySelector("main"), fresh.querySelector("main"));
  } catch {
    showStale("The node is not responding. This page may be out of date.");
  }
}

// A page that is slow to compute is requested less often, so that it takes a twentieth of the daemon's time at most.
async function keepRefreshing() {
  const started = performance.now();
  await refresh();
  setTimeout(keepRefreshing, Math.max(intervalMs, 20 * (performance.now() - started)));
}

async function copy(event) {
  const button = event.target.closest("button.copy");
  if (!button) return;
  const code = button.previousElementSibling;
  // Browsers offer the clipboard API only over HTTPS and on loopback.
  if (navigator.clipboard) await navigator.clipboard.writeText(code.textContent);
  else {
    getSelection().selectAllChildren(code);
    if (!document.execCommand("copy")) return;
  }
  // The next refresh resets the label.
  button.setAttribute("aria-label", "Copied");
}

const intervalMs = 1000 * Number(document.querySelector("main").dataset.refresh);

document.documentElement.classList.add("live");
document.addEventListener("click", copy);
document.addEventListener("visibilitychange", refresh);
if (intervalMs > 0) setTimeout(keepRefreshing, intervalMs);
