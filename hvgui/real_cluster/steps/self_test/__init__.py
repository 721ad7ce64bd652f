"""Test this computer: rehearses each step on a tiny VM of its own, carries it out, and compares the two results.

Begin with `run.py`. `planned_steps.py` lists the steps, and `past_results.py` keeps what follows from them for the
gate.
"""
