"""A user's program, which knows nothing of WeightSwarm. Its argument is the commit that it pins.

Prints each model's logits as JSON. A failed load gives its error instead, so that the other loads are still tried.
"""
import json
import sys
import traceback

import torch
from peft import AutoPeftModelForCausalLM
from transformers import AutoModelForCausalLM, AutoTokenizer

LOADS = {
    "head": (AutoModelForCausalLM, "lab/chat", {}),
    "earlier commit": (AutoModelForCausalLM, "lab/chat", {"revision": sys.argv[1]}),
    "tag": (AutoModelForCausalLM, "lab/chat", {"revision": "v1.0"}),
    "remote code": (AutoModelForCausalLM, "lab/custom", {"trust_remote_code": True}),
    "adapter": (AutoPeftModelForCausalLM, "user/lora", {}),
}


def predict(loader, name, options):
    try:
        model = loader.from_pretrained(name, **options).eval()
        # An adapter uses its base's tokenizer: offline, AutoTokenizer rejects a repository without config.json.
        tokens = AutoTokenizer.from_pretrained(model.name_or_path, **options)("the hub is gone", return_tensors="pt")
        return model(input_ids=tokens.input_ids).logits[0, -1].tolist()
    except Exception as error:
        traceback.print_exc()
        return f"{type(error).__name__}: {error}"


torch.set_num_threads(1)
print(json.dumps({subject: predict(*load) for subject, load in LOADS.items()}))
