"""Cluster validation: the tests of Validate a Configuration.

Begin with `running.py`, which lists and runs the tests, and `definitions.py`, which says what a test is. Each category
has a file, such as `network.py` or `storage.py`. `required_facts.py` names the facts that a test needs of an imported
cluster.
"""
