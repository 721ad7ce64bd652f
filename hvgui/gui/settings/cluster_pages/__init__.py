"""The pages of the Settings of the cluster. Virtual machines have those of `rule_pages` too.

`../commands.py` lists them in their order. Begin with `quorum_pages.py`.
"""
