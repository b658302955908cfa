// Optional additions to the published site: search, and the site's own URL in commands.
"use strict";

function fillInUrl() {
  const root = new URL("..", document.currentScript.src);
  if (!root.protocol.startsWith("http")) return;
  // The URL goes between single quotes in a shell command.
  const url = (root.origin + root.pathname).replaceAll("'", "%27");
  for (const code of document.querySelectorAll(".command code"))
    code.textContent = code.textContent.replace("'SITE_URL#", () => `'${url}#`);
  for (const hint of document.querySelectorAll(".url-hint")) hint.hidden = true;
}

function enableSearch(finder) {
  const input = finder.querySelector("input");
  const rows = [...document.querySelectorAll(".model")].map(row => ({
    row,
    text: `${row.textContent} ${row.dataset.words}`.toLowerCase(),
    id: row.querySelector("a").getAttribute("href").split("/")[1],
  }));
  const filter = () => {
    const words = input.value.toLowerCase().replace(/https?:\/\/[^/]+\//, "").split(/[\s@]+/).filter(Boolean);
    for (const { row, text, id } of rows)
      row.hidden = !words.every(word => text.includes(word) || word.length >= 8 && id.startsWith(word));
    for (const list of document.querySelectorAll(".models")) list.hidden = !list.querySelector(".model:not([hidden])");
    const found = rows.filter(({ row }) => !row.hidden).length;
    finder.querySelector("p").textContent =
      words.length === 0 ? "" : found === 0 ? "No model matches." : `${found} of ${rows.length} shown`;
  };
  input.addEventListener("input", filter);
  // The browser restores the search text when the visitor comes back.
  addEventListener("pageshow", filter);
  finder.querySelector("label").hidden = false;
  filter();
}

fillInUrl();
document.querySelectorAll(".finder").forEach(enableSearch);
