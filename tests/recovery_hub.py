"""Serves a small model under each name in the arguments, as Hugging Face would, on loopback. For tests/recovery."""
import random
import signal
import sys

from chaos_lib.models import Model, make_safetensors
from chaos_lib.sequences.hub import Hub


def main(names: list[str]) -> None:
    hub = Hub("127.0.0.1")
    for name in names:
        hub.models[name] = Model(name, {"model.safetensors": make_safetensors(random.Random(name), 500_000)})
    signal.pause()


if __name__ == "__main__":
    main(sys.argv[1:])
