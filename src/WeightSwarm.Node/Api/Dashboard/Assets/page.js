// Keeps the page as it is on the server: fetches it anew, and changes only what differs, so that focus, selection,
// scrolling and what was opened stay. Without this script the page is whole; it only stands still.
"use strict";

const everyMs = 5000;

function alike(one, other) {
  return one.nodeType === other.nodeType && one.nodeName === other.nodeName
    && (one.nodeType !== Node.ELEMENT_NODE || one.dataset?.key === other.dataset?.key);
}

function takeAttributes(here, there) {
  for (const { name } of [...here.attributes])
    // What the reader opened stays open.
    if (!there.hasAttribute(name) && !(name === "open" && here.nodeName === "DETAILS")) here.removeAttribute(name);
  for (const { name, value } of there.attributes)
    if (here.getAttribute(name) !== value) here.setAttribute(name, value);
}

function take(here, there) {
  if (here.isEqualNode(there)) return;
  if (here.nodeType !== Node.ELEMENT_NODE) {
    here.nodeValue = there.nodeValue;
    return;
  }
  takeAttributes(here, there);
  // What somebody is typing is theirs.
  if (here.nodeName === "INPUT" || here.nodeName === "TEXTAREA") return;
  let at = here.firstChild;
  for (const next of [...there.childNodes]) {
    let found = at;
    while (found && !alike(found, next)) found = found.nextSibling;
    if (!found) {
      here.insertBefore(document.importNode(next, true), at);
      continue;
    }
    while (at !== found) {
      const gone = at;
      at = at.nextSibling;
      gone.remove();
    }
    take(at, next);
    at = at.nextSibling;
  }
  while (at) {
    const gone = at;
    at = at.nextSibling;
    gone.remove();
  }
}

function hear(answers) {
  document.documentElement.classList.toggle("silent", !answers);
  document.querySelector(".silence").hidden = answers;
}

async function look() {
  // What a button has answered is there once.
  if (document.hidden || location.pathname.includes("/do/")) return;
  try {
    const answer = await fetch(location.pathname + location.search, { headers: { Accept: "text/html" } });
    if (!answer.ok) return;
    const there = new DOMParser().parseFromString(await answer.text(), "text/html");
    hear(true);
    if (document.title !== there.title) document.title = there.title;
    take(document.querySelector("main"), there.querySelector("main"));
  } catch {
    // The daemon stopped or starts anew: what is shown is old, and looks it.
    hear(false);
  }
}

// A large network takes the daemon a while to count: it is asked so much less often.
async function keepLooking() {
  const began = performance.now();
  await look();
  setTimeout(keepLooking, Math.max(everyMs, 20 * (performance.now() - began)));
}

async function copy(event) {
  const button = event.target.closest("button.copy");
  if (!button) return;
  await navigator.clipboard.writeText(button.previousElementSibling.textContent);
  // It says so until the page is looked at again.
  button.setAttribute("aria-label", "Copied");
}

document.documentElement.classList.add("live");
document.addEventListener("click", copy);
document.addEventListener("visibilitychange", look);
setTimeout(keepLooking, everyMs);
