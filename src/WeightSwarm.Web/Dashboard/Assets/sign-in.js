// A session's cookie is sent only under the session's random path, so a bookmark would always lead to the sign-in form.
// This script remembers the path in local storage, which, unlike a cookie, other ports of the host cannot read.
"use strict";

const started = document.getElementById("session")?.getAttribute("href");
const remembered = localStorage.getItem("session");

if (started) localStorage.setItem("session", started);
else if (remembered && location.pathname.startsWith(remembered)) localStorage.removeItem("session");
else if (remembered && !document.querySelector("[role=alert], #first-password")) location.replace(remembered);
