"""The parts of tests/chaos. Start with scenario.py."""
