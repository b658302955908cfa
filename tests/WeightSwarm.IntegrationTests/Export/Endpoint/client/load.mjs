// Loads a model as people's programs do, with the hub's own client, and prints what that found:
// node load.mjs URL MODEL FOLDER
import { downloadFile, fileExists, listFiles, modelInfo, pathsInfo, snapshotDownload } from "@huggingface/hub";

// The client says there what it downloads.
console.debug = () => {};
const [hubUrl, repo, cacheDir] = process.argv.slice(2);
const weights = await downloadFile({ repo, hubUrl, path: "model.safetensors" });
const start = new Uint8Array(await weights.slice(0, 8).arrayBuffer());
const snapshot = await snapshotDownload({ repo, hubUrl, cacheDir });
const listed = [];
for await (const file of listFiles({ repo, hubUrl, recursive: true })) if (file.type === "file") listed.push(file.path);
process.stdout.write(JSON.stringify({
  snapshot,
  listed,
  start: Buffer.from(start).toString("hex"),
  bytes: weights.size,
  exists: await fileExists({ repo, hubUrl, path: "config.json" }),
  missing: await fileExists({ repo, hubUrl, path: "none.json" }),
  absent: await downloadFile({ repo, hubUrl, path: "none.json" }),
  name: (await modelInfo({ name: repo, hubUrl })).name,
  paths: await pathsInfo({ repo, hubUrl, paths: ["model.safetensors", "none.json"] }),
}));
