"""What happened during a sequence, in order."""
import time


def note(text: str) -> None:
    """Prints a line of the journal, with the time of day in UTC as in the daemons' logs."""
    print(time.strftime("%H:%M:%S ", time.gmtime()), text, flush=True)
