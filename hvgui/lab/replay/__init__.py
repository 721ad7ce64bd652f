"""Replays an outage on the cluster as it was before, and tries which changes would have helped.

Begin with `answers.py`. It gets a `script.py` from `from_lab.py` or `from_account.py`, checks its replay with
`faithfulness.py`, and lets `trials.py` try the changes of `precautions.py`. `advice.py` has question and result.
"""
