"""Writes the tiny repositories that program.py loads, as ORG/NAME in the current folder."""
import json
from pathlib import Path

import torch
from peft import LoraConfig, get_peft_model
from tokenizers import Tokenizer, models, pre_tokenizers
from transformers import LlamaConfig, LlamaForCausalLM, PreTrainedTokenizerFast

WORDS = "<unk> <s> </s> the hub is gone here".split()
REMOTE_CODE = {
    "configuration_custom.py": """from transformers import LlamaConfig

class CustomConfig(LlamaConfig):
    model_type = "custom_llama"
""",
    "modeling_custom.py": """from transformers import LlamaForCausalLM
from .configuration_custom import CustomConfig

class CustomModel(LlamaForCausalLM):
    config_class = CustomConfig
""",
}


def make_model():
    return LlamaForCausalLM(LlamaConfig(vocab_size=len(WORDS), hidden_size=32, intermediate_size=64,
                                        num_hidden_layers=2, num_attention_heads=2))


def save(model, name, **options):
    model.save_pretrained(name, **options)
    tokenizer = Tokenizer(models.WordLevel({word: number for number, word in enumerate(WORDS)}, unk_token=WORDS[0]))
    tokenizer.pre_tokenizer = pre_tokenizers.Whitespace()
    PreTrainedTokenizerFast(tokenizer_object=tokenizer).save_pretrained(name)


def update(path, **values):
    Path(path).write_text(json.dumps(json.loads(Path(path).read_text()) | values))


torch.manual_seed(1)
# Shards are downloaded through the commit's file list, and a single file is not.
save(make_model(), "lab/chat", max_shard_size="50KB")

save(make_model(), "lab/custom")
update("lab/custom/config.json", model_type="custom_llama", architectures=["CustomModel"], auto_map={
    "AutoConfig": "lab/code--configuration_custom.CustomConfig",
    "AutoModelForCausalLM": "lab/code--modeling_custom.CustomModel"})
Path("lab/code").mkdir()
for file, source in REMOTE_CODE.items():
    Path("lab/code", file).write_text(source)

base = make_model()
save(base, "newlab/base", max_shard_size="50KB")
# By default, a new adapter would not change the outputs.
save(get_peft_model(base, LoraConfig(task_type="CAUSAL_LM", init_lora_weights=False)), "user/lora")
update("user/lora/adapter_config.json", base_model_name_or_path="oldlab/base")
