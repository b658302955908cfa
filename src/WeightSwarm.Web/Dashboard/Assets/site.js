// Optional additions to the published site: search, sorting, and the site's own URL in commands.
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

// Reduces an address on a hub, or the name of a cache folder, to ORG/MODEL. Any revision of it is worth showing.
function findName(word) {
  if (word.startsWith("magnet:"))
    return (word.match(/btmh:1220([0-9a-f]{64})/) ?? word.match(/btih:([0-9a-f]{40})/))?.[1] ?? word;
  const host = /^(https?:\/\/[^/]+\/|hf:\/\/|git@[^:/]+:|(www\.)?(huggingface|hf)\.co\/)/;
  if (!host.test(word)) return word.replace(/^(?:models|datasets)--(.+?)--/, "$1/");
  const own = word.match(/\/(?:models|seed)\/([0-9a-f]{64})(\/|$)/);
  if (own) return own[1];
  const path = word.replace(host, "").replace(/[?#].*/, "").replace(/^(api\/)?(models|datasets)\//, "");
  const [organisation, model = ""] = path.split("/");
  // The pages of early models have no organisation.
  if (["", "tree", "blob", "resolve"].includes(model)) return organisation;
  return `${organisation}/${model.replace(/\.git$|@.*/, "")}`;
}

function enableSorting(select) {
  const lists = [...document.querySelectorAll(".models > ul")].map(list => ({ list, rows: [...list.children] }));
  const sort = () => {
    const [sign, key] = select.value.startsWith("-") ? [-1, select.value.slice(1)] : [1, select.value];
    for (const { list, rows } of lists)
      list.append(...key ? [...rows].sort((a, b) => sign * (a.dataset[key] - b.dataset[key])) : rows);
  };
  select.addEventListener("change", sort);
  addEventListener("pageshow", () => select.value && sort());
}

const splitName = name => name.split(/[/_. :@-]/).filter(Boolean);

// The rule of CatalogueFuzzySearch. The text also has what the row shows, such as its quantisations.
function matches({ text, parts, hashes }, word, query) {
  // git shows seven characters of a commit. Fewer, such as "7b", are one only after an @.
  const mayBeHash = word.length >= 7 || query.includes(`@${word}`);
  return text.includes(word) || splitName(word).every(part => parts.includes(part))
    || mayBeHash && hashes.some(hash => hash.startsWith(word));
}

// Separates the hashes from a version's other text, because a search must not match inside them.
function readVersion(row, element) {
  const hash = /\b[0-9a-f]{12,}\b/g;
  const name = row.querySelector(".name bdi").textContent.toLowerCase();
  const id = element.querySelector("a").getAttribute("href").split("/")[1];
  const details = [row.querySelector(".name").textContent, element.textContent, element.dataset.words,
    element.dataset.hashes, id].join(" ").toLowerCase();
  const text = `${name} ${details.replace(hash, " ")}`;
  return { element, text, parts: splitName(name), hashes: details.match(hash) };
}

function enableSearch(finder) {
  const input = finder.querySelector("input");
  const rows = [...document.querySelectorAll(".model")];
  // A row with several versions has an element for each.
  const versions = rows.flatMap(row => {
    const listed = [...row.querySelectorAll(".versions li")];
    return (listed.length > 0 ? listed : [row]).map(element => readVersion(row, element));
  });
  const filter = () => {
    const query = input.value.toLowerCase();
    const words = query.split(/\s+/).flatMap(word => findName(word).split(/[@:]/))
      .filter(word => word && !(["main", "latest"].includes(word) && /[@:]/.test(query)));
    for (const version of versions) version.element.hidden = !words.every(word => matches(version, word, query));
    for (const row of rows.filter(row => row.querySelector(".versions")))
      row.hidden = !row.querySelector(".versions li:not([hidden])");
    for (const list of document.querySelectorAll(".models")) list.hidden = !list.querySelector(".model:not([hidden])");
    const found = rows.filter(row => !row.hidden).length;
    finder.querySelector("p").textContent =
      words.length === 0 ? "" : found === 0 ? "No model matches." : `${found} of ${rows.length} shown`;
  };
  input.addEventListener("input", filter);
  // The browser restores the search text when the visitor comes back.
  addEventListener("pageshow", filter);
  for (const label of finder.querySelectorAll("label")) label.hidden = false;
  filter();
}

fillInUrl();
document.querySelectorAll(".finder").forEach(enableSearch);
document.querySelectorAll(".finder select").forEach(enableSorting);
