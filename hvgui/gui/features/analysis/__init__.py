"""The commands that save reports and runbooks, and the comparison of one failure across releases.

Begin with `commands.py`. The comparison is in `release_comparison.py`.
"""
