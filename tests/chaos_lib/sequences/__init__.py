"""Random sequences of commands, and the oracle that judges them: tests/chaos --commands."""
