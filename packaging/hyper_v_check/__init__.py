"""The parts of check_hyper_v.py."""
