// A session's cookie is sent only under the session's random path, so a bookmark would always lead to the sign-in form.
// This script remembers the path in local storage, which, unlike a cookie, other ports of the host cannot read.
"use strict";

const started = document.getElementById("session")?.dataset.scope;
const page = document.querySelector("[data-page]")?.dataset.page;
const remembered = localStorage.getItem("session");

if (started) localStorage.setItem("session", started);
else if (remembered && location.pathname.startsWith(remembered)) localStorage.removeItem("session");
else if (remembered && page && !document.querySelector("[role=alert]")) location.replace(remembered + page.slice(1));

// Otherwise Back and reload would post a rejected password again.
if (!started) history.replaceState(null, "", location.href);
