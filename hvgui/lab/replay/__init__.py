"""Replays an outage on the cluster as it was before, and tries which changes would have helped.

A *script* is the cluster before the outage, with the failures and repairs that then happen to it. A *precaution* is a
change that is made to that cluster first, such as a witness or more memory.

Begin with `answers.py`. It gets a script (`script.py`) from `from_lab.py` or `from_account.py`, checks with
`fidelity.py` that its replay gives what happened, and lets `trials.py` try the changes of `precautions.py`.
`advice.py` has the question and the result.
"""
