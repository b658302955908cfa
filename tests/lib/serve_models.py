"""Serves a small model under each name in the arguments, as Hugging Face would, on loopback."""
import random
import signal
import sys

from chaos_lib.models import make_safetensors

from .hub import Hub


def main(names: list[str]) -> None:
    hub = Hub("127.0.0.1")
    for name in names:
        hub.release(name, {"model.safetensors": make_safetensors(random.Random(name), 500_000)})
    signal.pause()


if __name__ == "__main__":
    main(sys.argv[1:])
