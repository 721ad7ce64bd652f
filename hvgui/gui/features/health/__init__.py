"""The Health tab, which answers "Is the cluster all right?" in four parts: Fix first, What if, Votes and Validate.

Begin with `page.py`. It holds the parts, and carries out what their buttons ask for.
"""
