// Has transformers.js load a model through a node and run it: node run.mjs URL MODEL CACHE
import { env, pipeline } from "@huggingface/transformers";

const [url, model, cache] = process.argv.slice(2);
env.remoteHost = `${url}/`;
env.cacheDir = cache;
env.allowLocalModels = false;
const extract = await pipeline("feature-extraction", model, { dtype: "fp32" });
const { dims, data } = await extract("w1 w2 w9");
console.log(JSON.stringify({ dims, first: data[0] }));
