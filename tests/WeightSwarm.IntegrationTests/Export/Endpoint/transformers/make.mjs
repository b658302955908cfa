// Writes the smallest model that transformers.js can run: a table of vectors, one for each word.
// node make.mjs FOLDER WORDS
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const [folder, words] = [process.argv[2], Number(process.argv[3])];
const width = 32;

// Protocol buffers: a number, or anything with a length, each with the tag of its field.
const varint = (n) => (n < 128 ? [n] : [(n % 128) | 128, ...varint(Math.floor(n / 128))]);
const number = (field, n) => Buffer.from([...varint(field * 8), ...varint(n)]);
const bytes = (field, ...parts) => {
  const body = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
  return Buffer.concat([Buffer.from([...varint(field * 8 + 2), ...varint(body.length)]), body]);
};

// onnx.proto: ModelProto, GraphProto, NodeProto, TensorProto and ValueInfoProto.
const size = (dim) => bytes(1, typeof dim === "string" ? bytes(2, dim) : number(1, dim));
const value = (field, name, type, ...shape) =>
  bytes(field, bytes(1, name), bytes(2, bytes(1, number(1, type), bytes(2, ...shape.map(size)))));
const [float, int64] = [1, 7];
const vectors = Buffer.alloc(4 * width * words);
for (let i = 0; i < width * words; i++) vectors.writeFloatLE(((i * 2654435761) % 4294967296) / 4294967296, 4 * i);
const graph = bytes(7,
  bytes(1, bytes(1, "vectors"), bytes(1, "input_ids"), bytes(2, "last_hidden_state"), bytes(4, "Gather")),
  bytes(2, "tiny"),
  bytes(5, number(1, words), number(1, width), number(2, float), bytes(8, "vectors"), bytes(9, vectors)),
  value(11, "input_ids", int64, "batch", "length"),
  value(12, "last_hidden_state", float, "batch", "length", width));

const vocab = Object.fromEntries(Array.from({ length: words }, (_, i) => [i === 0 ? "[UNK]" : `w${i}`, i]));
const write = (path, content) => {
  mkdirSync(join(folder, path, ".."), { recursive: true });
  writeFileSync(join(folder, path), content);
};
write("onnx/model.onnx", Buffer.concat([number(1, 8), graph, bytes(8, bytes(1, ""), number(2, 13))]));
write("config.json", JSON.stringify({ model_type: "bert", architectures: ["BertModel"], hidden_size: width }));
write("tokenizer_config.json", JSON.stringify({ tokenizer_class: "PreTrainedTokenizerFast", unk_token: "[UNK]" }));
write("tokenizer.json", JSON.stringify({
  version: "1.0",
  added_tokens: [],
  normalizer: null,
  pre_tokenizer: { type: "Whitespace" },
  post_processor: null,
  decoder: null,
  model: { type: "WordLevel", vocab, unk_token: "[UNK]" },
}));
